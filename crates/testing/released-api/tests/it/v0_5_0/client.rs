//! The public API of release 0.5.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_client::Admin
fn Admin_count_brokers_for_replicas(this: &Admin) -> impl Future<Output = headwater_client::Result<usize>> { <Admin>::count_brokers_for_replicas(this) }
fn Admin_confirm_brokers(this: &Admin) -> impl Future<Output = headwater_client::Result<()>> { <Admin>::confirm_brokers(this) }

// headwater_client::Consumer
fn Consumer_confirm_leaders(this: &Consumer, admin: &Admin, topics: Vec<String>) -> impl Future<Output = headwater_client::Result<()>> { <Consumer>::confirm_leaders(this, admin, topics) }
