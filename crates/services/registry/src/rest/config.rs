//! The `/config` and `/mode` endpoints. They do not resolve subject aliases, because an alias is
//! itself part of the subject's configuration.

use headwater_host::AclOperation;
use headwater_host::audit::ChangedSettings;
use headwater_subjects::response::ModeResponse;
use headwater_subjects::{ErrorCode, Mode, Subject};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::Reply;
use super::access::Change;
use super::call::Call;
use crate::failure::Failure;

pub(super) async fn get_config(call: Call) -> Reply {
    let scope = call.scope();
    let state = call.latest().await?;
    call.require_read(&scope).await?;
    call.json(&if call.flag("defaultToGlobal") {
        state.effective_config(&scope)
    } else {
        state.config(&scope)?
    })
}

pub(super) async fn put_config(call: Call) -> Reply {
    let scope = call.scope();
    let update: Map<String, Value> = call.body()?;
    call.require_change(Change::Configure, &scope).await?;
    let state = call.latest().await?;
    if let Some(alias) =
        update.get("alias").and_then(Value::as_str).filter(|alias| !alias.is_empty())
    {
        // Require read access to the alias target, because broker-side schema validation follows
        // the alias and its errors reveal the target's field names.
        call.require_read(&scope.sibling(alias)).await?;
        call.require_context(&state, &scope).await?;
    }

    // Other values are left out, because rules and metadata can have secrets.
    let changed = update.iter().filter(|(_, it)| !it.is_null()).map(|(name, value)| match value {
        Value::String(level) if name == "compatibility" => format!("{name}={level}"),
        _ => name.clone(),
    });
    let changed = changed.collect();

    let reply = call.write(
        state,
        move |state| state.update_config(&scope, &update),
        async |config| call.json(&config.to_update()),
    );
    with_changed_settings(reply.await, changed)
}

fn with_changed_settings(reply: Reply, settings: Vec<String>) -> Reply {
    let mut response = reply?;
    response.extensions_mut().insert(ChangedSettings(settings));
    Ok(response)
}

pub(super) async fn delete_config(call: Call) -> Reply {
    let scope = call.scope();
    call.require_change(Change::Configure, &scope).await?;
    call.write(
        call.latest().await?,
        move |state| state.delete_config(&scope),
        async |config| call.json(&config),
    )
    .await
}

pub(super) async fn get_mode(call: Call) -> Reply {
    let scope = call.scope();
    let state = call.latest().await?;
    call.require_read(&scope).await?;
    let mode = if call.flag("defaultToGlobal") {
        state.effective_mode(&scope)
    } else {
        state.mode(&scope)?
    };
    call.json(&ModeResponse { mode })
}

pub(super) async fn put_mode(call: Call) -> Reply {
    #[derive(Deserialize)]
    struct Update {
        mode: Option<String>,
    }
    let name = call.body::<Update>()?.mode.unwrap_or_default();
    let mode: Mode = name.parse()?;
    let scope = mode_scope(&call).await?;
    let force = call.flag("force");

    let reply = call.write(
        call.latest().await?,
        move |state| state.set_mode(&scope, mode, force),
        async |mode| call.json(&ModeResponse { mode }),
    );
    with_changed_settings(reply.await, vec![format!("mode={name}")])
}

pub(super) async fn delete_mode(call: Call) -> Reply {
    let scope = mode_scope(&call).await?;
    let recursive = call.flag("recursive");
    call.write(
        call.latest().await?,
        move |state| state.delete_mode(&scope, recursive),
        async |mode| call.json(&ModeResponse { mode }),
    )
    .await
}

/// Authorizes a mode change and returns its scope. It always requires ALTER on the cluster, because
/// a subject's mode can override the registry's.
async fn mode_scope(call: &Call) -> Result<Subject, Failure> {
    if !call.instance.context.settings().boolean("mode.mutability") {
        return Err(Failure {
            code: ErrorCode::NotPermitted as u32,
            message: "Modes cannot be changed: mode.mutability is false.".to_owned(),
        });
    }
    call.require_cluster_alter().await?;

    let scope = call.scope();
    if !scope.is_context() {
        call.require_no_deny(AclOperation::AlterConfigs, &[&scope]).await?;
    }
    Ok(scope)
}
