mod format;
mod manifests;
mod rules;
mod simulation;
