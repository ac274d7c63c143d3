Configuration:
  Appenders: {Console: {name: E, target: SYSTEM_ERR, PatternLayout: {pattern: "%p %m (%c)%n"}}}
  Loggers: {Root: {level: ERROR, AppenderRef: [{ref: E}]}}
