-- The inputs of queries.sql. The one without a primary key is a stream.
a (id INT PRIMARY KEY, k INT, n BIGINT, m DECIMAL(8, 2), s VARCHAR, f DOUBLE, b BOOLEAN, d DATE, t TIMESTAMP, h TIME, v BYTES)
b (id INT PRIMARY KEY, k INT, n BIGINT, m DECIMAL(8, 2), s VARCHAR, f DOUBLE, b BOOLEAN, d DATE, t TIMESTAMP, h TIME, v BYTES)
c (id INT PRIMARY KEY, k INT, n BIGINT, m DECIMAL(8, 2), s VARCHAR, f DOUBLE, b BOOLEAN, d DATE, t TIMESTAMP, h TIME, v BYTES)
e (id INT, k INT, n BIGINT, m DECIMAL(8, 2), s VARCHAR, f DOUBLE, b BOOLEAN, d DATE, t TIMESTAMP, h TIME, v BYTES)
