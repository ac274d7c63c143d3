export interface BrokerOptions {
  /** Topics to create, each as NAME or NAME:PARTITIONS. */
  topics?: string[]
  /** Faults to inject, such as produce:2x:NOT_ENOUGH_REPLICAS. */
  faults?: string[]
  /** Broker settings, such as num.partitions. */
  settings?: Record<string, string | number | boolean>
}

export interface Broker {
  bootstrapServers: string
  schemaRegistryUrl: string
  consoleUrl: string
  /** Creates a topic with a new name, and returns the name. */
  createTopic(partitions?: number): Promise<string>
  /** Runs a `headwater` command against this broker, and returns its output. */
  run(args: string[], stdin?: string): Promise<string>
  /** How many faults each rule has injected so far. */
  injectedFaults(): Promise<Record<string, number>>
  /** What the broker has logged. */
  log(): string
  /** Stops the broker and deletes its data. Until then it keeps the event loop alive, like a server. */
  stop(): Promise<void>
}

/** Starts a broker with its services on free ports. It also stops if this process is killed. */
export function startBroker(options?: BrokerOptions): Promise<Broker>

/** The path of the binary. */
export function binary(): string
