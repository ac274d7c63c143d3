//! Avro, JSON Schema and Protobuf schemas: models, normal forms, compatibility rules and record validation.
