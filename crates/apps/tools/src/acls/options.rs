//! The options of `kafka-acls` and their valid combinations.

use crate::command_line::{DISPLAY_VERSION, HELP, exclude, help_or_version, usage};
use crate::console::{Console, Stop};
use crate::jopt::{Kind, OptionSet, Row, flag, takes, takes_maybe};

pub(super) const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    takes(
        &["bootstrap-server"],
        "server to connect to",
        "A list of host/port pairs to use for establishing the connection to the Kafka cluster. \
         This list should be in the form host1:port1,host2:port2,... This config is required for \
         acl management using admin client API.",
    ),
    takes(
        &["bootstrap-controller"],
        "controller to connect to",
        "A list of host/port pairs to use for establishing the connection to the Kafka cluster. \
         This list should be in the form host1:port1,host2:port2,... This config is required for \
         acl management using admin client API.",
    ),
    takes_maybe(
        &["command-config"],
        "command-config",
        "A property file containing configs to be passed to Admin Client.",
    ),
    takes(
        &["topic"],
        "topic",
        "topic to which ACLs should be added or removed. A value of '*' indicates ACL should apply \
         to all topics.",
    ),
    flag(&["cluster"], "Add/Remove cluster ACLs."),
    takes(
        &["group"],
        "group",
        "Consumer Group to which the ACLs should be added or removed. A value of '*' indicates the \
         ACLs should apply to all groups.",
    ),
    takes(
        &["transactional-id"],
        "transactional-id",
        "The transactionalId to which ACLs should be added or removed. A value of '*' indicates \
         the ACLs should apply to all transactionalIds.",
    ),
    flag(
        &["idempotent"],
        "Enable idempotence for the producer. This should be used in combination with the \
         --producer option. Note that idempotence is enabled automatically if the producer is \
         authorized to a particular transactional-id.",
    ),
    takes(
        &["delegation-token"],
        "delegation-token",
        "Delegation token to which ACLs should be added or removed. A value of '*' indicates ACL \
         should apply to all tokens.",
    ),
    takes(
        &["resource-pattern-type"],
        "",
        "The type of the resource pattern or pattern filter. When adding acls, this should be a \
         specific pattern type, e.g. 'literal' or 'prefixed'. When listing or removing acls, a \
         specific pattern type can be used to list or remove acls from specific resource patterns, \
         or use the filter values of 'any' or 'match', where 'any' will match any pattern type, \
         but will match the resource name exactly, where as 'match' will perform pattern matching \
         to list or remove all acls that affect the supplied resource(s). WARNING: 'match', when \
         used in combination with the '--remove' switch, should be used with care.",
    )
    .kind(Kind::Pattern { shown: "ANY|MATCH|LITERAL|PREFIXED", fits: is_pattern_type })
    .defaults(&["LITERAL"]),
    flag(&["add"], "Indicates you are trying to add ACLs."),
    flag(&["remove"], "Indicates you are trying to remove ACLs."),
    flag(
        &["list"],
        "List ACLs for the specified resource, use --topic <topic> or --group <group> or --cluster \
         to specify a resource.",
    ),
    takes(
        &["operation"],
        "",
        "Operation that is being allowed or denied. Valid operation names are: \n\tAll\n\tRead\n\
         \tWrite\n\tCreate\n\tDelete\n\tAlter\n\tDescribe\n\tClusterAction\n\
         \tDescribeConfigs\n\tAlterConfigs\n\tIdempotentWrite\n\tCreateTokens\n\
         \tDescribeTokens\n\
         \tTwoPhaseCommit\n",
    )
    .defaults(&["All"]),
    takes(
        &["allow-principal"],
        "allow-principal",
        "principal is in principalType:name format. Note that principalType must be supported by \
         the Authorizer being used. For example, User:'*' is the wild card indicating all users.",
    ),
    takes(
        &["deny-principal"],
        "deny-principal",
        "principal is in principalType:name format. By default anyone not added through \
         --allow-principal is denied access. You only need to use this option as negation to \
         already allowed set. Note that principalType must be supported by the Authorizer being \
         used. For example if you wanted to allow access to all users in the system but not \
         test-user you can define an ACL that allows access to User:'*' and specify \
         --deny-principal=User:test@EXAMPLE.COM. AND PLEASE REMEMBER DENY RULES TAKES PRECEDENCE \
         OVER ALLOW RULES.",
    ),
    takes_maybe(
        &["principal"],
        "principal",
        "List ACLs for the specified principal. principal is in principalType:name format. Note \
         that principalType must be supported by the Authorizer being used. Multiple --principal \
         option can be passed.",
    ),
    takes(
        &["allow-host"],
        "allow-host",
        "Host from which principals listed in --allow-principal will have access. If you have \
         specified --allow-principal then the default for this option will be set to '*' which \
         allows access from all hosts.",
    ),
    takes(
        &["deny-host"],
        "deny-host",
        "Host from which principals listed in --deny-principal will be denied access. If you have \
         specified --deny-principal then the default for this option will be set to '*' which \
         denies access from all hosts.",
    ),
    flag(
        &["producer"],
        "Convenience option to add/remove ACLs for producer role. This will generate ACLs that \
         allows WRITE,DESCRIBE and CREATE on topic.",
    ),
    flag(
        &["consumer"],
        "Convenience option to add/remove ACLs for consumer role. This will generate ACLs that \
         allows READ,DESCRIBE on topic and READ on group.",
    ),
    flag(&["force"], "Assume Yes to all queries and do not prompt."),
    takes(
        &["user-principal"],
        "user-principal",
        "Specifies a user principal as a resource in relation with the operation. For instance one \
         could grant CreateTokens or DescribeTokens permission on a given user principal.",
    ),
];

fn is_pattern_type(text: &str) -> bool {
    ["ANY", "MATCH", "LITERAL", "PREFIXED"].iter().any(|name| name.eq_ignore_ascii_case(text))
}

/// Rejects invalid combinations of options.
pub(super) fn check(
    console: &mut Console,
    options: &OptionSet<'_>,
    arguments: &[String],
) -> Result<(), Stop> {
    help_or_version(console, options, arguments, "This tool helps to manage acls on kafka.")?;

    let has = |name: &str| options.has(name);
    let given = |names: &[&str]| names.iter().filter(|name| has(name)).count();
    let bootstrap = match given(&["bootstrap-server", "bootstrap-controller"]) {
        0 => Some("One of --bootstrap-server or --bootstrap-controller must be specified"),
        1 => None,
        _ => Some("Only one of --bootstrap-server or --bootstrap-controller must be specified"),
    };
    if let Some(message) = bootstrap {
        return Err(usage(console, options.rows(), message));
    }

    if given(&["add", "remove", "list"]) != 1 {
        let message = "Command must include exactly one action: --list, --add, --remove. ";
        return Err(usage(console, options.rows(), message));
    }

    let of_changes =
        ["producer", "consumer", "allow-host", "allow-principal", "deny-host", "deny-principal"];
    exclude(console, options, "list", &of_changes)?;
    for role in ["producer", "consumer"] {
        exclude(console, options, role, &["operation", "deny-principal", "deny-host"])?;
    }

    let is_other = !has("producer") && (has("cluster") || has("transactional-id"));
    let rules = [
        (
            has("principal") && !has("list"),
            "The --principal option is only available if --list is set",
        ),
        (has("producer") && !has("topic"), "With --producer you must specify a --topic"),
        (
            has("idempotent") && !has("producer"),
            "The --idempotent option is only available if --producer is set",
        ),
        (
            has("consumer") && (!has("topic") || !has("group") || is_other),
            "With --consumer you must specify a --topic and a --group and no --cluster or \
             --transactional-id option should be specified.",
        ),
    ];
    match rules.into_iter().find(|(is_broken, _)| *is_broken) {
        Some((_, message)) => Err(usage(console, options.rows(), message)),
        None => Ok(()),
    }
}
