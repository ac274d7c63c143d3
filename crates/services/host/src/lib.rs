//! Hosts the services: runtime, settings, HTTP, TLS, authentication, limits, health and metrics.
