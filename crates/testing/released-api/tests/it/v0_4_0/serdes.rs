//! The public API of release 0.4.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_serdes::RegistryClient
fn RegistryClient_subjects_of(this: &RegistryClient, subject: &str, id: i32) -> impl Future<Output = headwater_serdes::Result<Vec<String>>> { <RegistryClient>::subjects_of(this, subject, id) }
fn RegistryClient_subjects_of_is_send(this: &RegistryClient, subject: &str, id: i32) { send(<RegistryClient>::subjects_of(this, subject, id)) }
fn RegistryClient_subjects_of_is_sync(this: &RegistryClient, subject: &str, id: i32) { sync(<RegistryClient>::subjects_of(this, subject, id)) }
fn RegistryClient_lookup_with_deleted(this: &RegistryClient, subject: &str, schema: &SchemaText) -> impl Future<Output = headwater_serdes::Result<SubjectVersion>> { <RegistryClient>::lookup_with_deleted(this, subject, schema) }
fn RegistryClient_lookup_with_deleted_is_send(this: &RegistryClient, subject: &str, schema: &SchemaText) { send(<RegistryClient>::lookup_with_deleted(this, subject, schema)) }
fn RegistryClient_lookup_with_deleted_is_sync(this: &RegistryClient, subject: &str, schema: &SchemaText) { sync(<RegistryClient>::lookup_with_deleted(this, subject, schema)) }
fn RegistryClient_set_compatibility_level(this: &RegistryClient, subject: &str, level: &str) -> impl Future<Output = headwater_serdes::Result<()>> { <RegistryClient>::set_compatibility_level(this, subject, level) }
fn RegistryClient_set_compatibility_level_is_send(this: &RegistryClient, subject: &str, level: &str) { send(<RegistryClient>::set_compatibility_level(this, subject, level)) }
fn RegistryClient_set_compatibility_level_is_sync(this: &RegistryClient, subject: &str, level: &str) { sync(<RegistryClient>::set_compatibility_level(this, subject, level)) }
