//! SASL settings.

use crate::config::definition::Check::OneOfAnyCase;
use crate::config::definition::{
    Definition, NULL, boolean, class, double, int, is, list, long, password, short, text,
};

#[rustfmt::skip]
pub(in crate::config) const ROWS: &[Definition] = &[
    list("sasl.enabled.mechanisms", is("GSSAPI")).maybe_empty_list_of(&[]).per_broker().used()
        .doc("Mechanisms that clients may use."),
    text("sasl.mechanism.inter.broker.protocol", is("GSSAPI")).per_broker().used()
        .doc("SASL mechanism for connections between brokers."),
    text("sasl.mechanism.controller.protocol", is("GSSAPI")).high().used()
        .doc("SASL mechanism for connections to controllers."),
    password("sasl.jaas.config", NULL).per_broker().used()
        .doc("Login modules in JAAS notation."),
    class("sasl.client.callback.handler.class", NULL).restricts()
        .doc("Java class for the client side of SASL authentication."),
    boolean("sasl.oauthbearer.allow.unverified.audience", is("false")).used()
        .doc("Whether tokens for any audience are accepted if no audience is expected."),
    boolean("sasl.oauthbearer.allow.unverified.issuer", is("false")).used()
        .doc("Whether tokens of any issuer are accepted if no issuer is expected. Otherwise the node does not start without one."),
    class("sasl.server.callback.handler.class", NULL).restricts()
        .doc("Java class for the server side of SASL authentication; those of Kafka for PLAIN, SCRAM and OAUTHBEARER can be named for a listener."),
    class("sasl.login.callback.handler.class", NULL).restricts()
        .doc("Java class that supplies credentials; those of Kafka for OAUTHBEARER can be named for a listener."),
    class("sasl.login.class", NULL).restricts()
        .doc("Java class that logs in."),
    int("sasl.login.connect.timeout.ms", NULL).low().used()
        .doc("Timeout for connecting to the identity provider."),
    int("sasl.login.read.timeout.ms", NULL).low().used()
        .doc("Timeout for a response of the identity provider."),
    long("sasl.login.retry.backoff.ms", is("100")).low().used()
        .doc("Initial backoff before a token request is retried."),
    long("sasl.login.retry.backoff.max.ms", is("10000")).low().used()
        .doc("Maximum backoff before a token request is retried."),
    double("sasl.login.refresh.window.factor", is("0.8")).per_broker().used()
        .doc("Part of a token's life after which it is renewed."),
    double("sasl.login.refresh.window.jitter", is("0.05")).per_broker().used()
        .doc("Maximum random jitter that is added to sasl.login.refresh.window.factor."),
    short("sasl.login.refresh.min.period.seconds", is("60")).per_broker().used()
        .doc("Shortest time between two renewals."),
    short("sasl.login.refresh.buffer.seconds", is("300")).per_broker().used()
        .doc("Minimum time between a token's renewal and its expiry."),
    int("sasl.server.max.receive.size", is("524288")).used()
        .doc("Maximum size of a SASL message; never more than 64 KiB."),
    text("sasl.kerberos.service.name", NULL).per_broker().used()
        .doc("First component of the Kerberos principals of the other nodes."),
    text("sasl.kerberos.kinit.cmd", is("/usr/bin/kinit")).per_broker()
        .doc("Path of kinit."),
    double("sasl.kerberos.ticket.renew.window.factor", is("0.8")).per_broker()
        .doc("Part of a ticket's life after which it is renewed."),
    double("sasl.kerberos.ticket.renew.jitter", is("0.05")).per_broker()
        .doc("Maximum random jitter that is added to sasl.login.refresh.window.factor."),
    long("sasl.kerberos.min.time.before.relogin", is("60000")).per_broker()
        .doc("Shortest time between two logins."),
    list("sasl.kerberos.principal.to.local.rules", is("DEFAULT")).maybe_empty_list_of(&[]).per_broker().used()
        .doc("Rules that map Kerberos principals to user names."),
    text("sasl.oauthbearer.scope.claim.name", is("scope")).low().used()
        .doc("Claim that carries the scope."),
    text("sasl.oauthbearer.sub.claim.name", is("sub")).low().used()
        .doc("Claim that carries the subject."),
    text("sasl.oauthbearer.token.endpoint.url", NULL).used()
        .doc("URL of the identity provider's token endpoint."),
    text("sasl.oauthbearer.jwks.endpoint.url", NULL).used()
        .doc("URL of the JWKS whose keys verify tokens."),
    long("sasl.oauthbearer.jwks.endpoint.refresh.ms", is("3600000")).low().used()
        .doc("Interval between refreshes of the JWKS."),
    long("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", is("100")).low().used()
        .doc("Initial backoff before a JWKS request is retried."),
    long("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", is("10000")).low().used()
        .doc("Maximum backoff before a JWKS request is retried."),
    int("sasl.oauthbearer.clock.skew.seconds", is("30")).low().used()
        .doc("Clock skew that is tolerated when a token is validated."),
    list("sasl.oauthbearer.expected.audience", is("")).maybe_empty_list_of(&[]).high().used()
        .doc("Audiences that a token may name."),
    text("sasl.oauthbearer.expected.issuer", NULL).high().used()
        .doc("Issuer that a token must name."),
    text("sasl.oauthbearer.scope", NULL).used()
        .doc("Scope that is requested."),
    text("sasl.oauthbearer.client.credentials.client.id", NULL).used()
        .doc("Client id at the identity provider."),
    password("sasl.oauthbearer.client.credentials.client.secret", NULL).used()
        .doc("Client secret at the identity provider."),
    class("sasl.oauthbearer.jwt.retriever.class", is("org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever")).used()
        .doc("Java class that fetches tokens; one of Kafka's own."),
    class("sasl.oauthbearer.jwt.validator.class", is("org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator")).used()
        .doc("Java class that verifies tokens; one of Kafka's own."),
    text("sasl.oauthbearer.assertion.algorithm", is("RS256")).check(OneOfAnyCase(&["ES256", "RS256"])).restricts()
        .doc("Algorithm that signs assertions."),
    text("sasl.oauthbearer.assertion.claim.aud", NULL).restricts()
        .doc("Audience of an assertion."),
    int("sasl.oauthbearer.assertion.claim.exp.seconds", is("300")).between(0.0, 86400.0).low().restricts()
        .doc("Life of an assertion."),
    text("sasl.oauthbearer.assertion.claim.iss", NULL).restricts()
        .doc("Issuer of an assertion."),
    boolean("sasl.oauthbearer.assertion.claim.jti.include", is("false")).restricts()
        .doc("Whether an assertion has an id."),
    int("sasl.oauthbearer.assertion.claim.nbf.seconds", is("60")).between(0.0, 3600.0).low().restricts()
        .doc("How far an assertion is dated back."),
    text("sasl.oauthbearer.assertion.claim.sub", NULL).restricts()
        .doc("Subject of an assertion."),
    text("sasl.oauthbearer.assertion.file", NULL).used()
        .doc("File with a signed JWT assertion."),
    text("sasl.oauthbearer.assertion.private.key.file", NULL).restricts()
        .doc("File with the key that signs assertions."),
    password("sasl.oauthbearer.assertion.private.key.passphrase", NULL).restricts()
        .doc("Passphrase of that key."),
    text("sasl.oauthbearer.assertion.template.file", NULL).restricts()
        .doc("File with further claims."),
];
