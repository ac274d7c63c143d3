PRAGMA application_id = 1213679187;
PRAGMA user_version = 1;
CREATE TABLE records (
    id INTEGER PRIMARY KEY AUTOINCREMENT, topic TEXT NOT NULL, partition INTEGER, timestamp INTEGER, key BLOB, value BLOB,
    bytes INTEGER NOT NULL, rejection TEXT);
CREATE INDEX waiting ON records (topic, id) WHERE rejection IS NULL;
CREATE TABLE headers (
    record INTEGER NOT NULL REFERENCES records ON DELETE CASCADE, position INTEGER NOT NULL, name TEXT NOT NULL, value BLOB,
    PRIMARY KEY (record, position)) WITHOUT ROWID;
INSERT INTO records VALUES (7, 't', 0, 1000, X'6b', X'6669727374', 107, NULL);
INSERT INTO headers VALUES (7, 0, 'h', X'31'), (7, 1, 'h', NULL);
INSERT INTO records VALUES (8, 't', NULL, 1001, NULL, X'626164', 37, 'too large');
INSERT INTO records VALUES (9, 't', NULL, 1002, X'', NULL, 34, NULL);
