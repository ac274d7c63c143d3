//! The options of `kafka-features`.

use crate::argparse::{Group, Kind, Parser, option};
use crate::releases::{LATEST, OLDEST};

pub fn options() -> Parser {
    let servers = "A comma-separated list of host:port pairs to use for establishing the \
                   connection to the Kafka cluster.";
    let controllers = "A comma-separated list of host:port pairs to use for establishing the \
                       connection to the KRaft quorum.";
    let either = [
        option(&["--bootstrap-server"], servers),
        option(&["--bootstrap-controller"], controllers),
    ];
    let config = "Property file containing configs to be passed to Admin Client.";

    Parser::new("kafka-features", "This tool manages feature flags in Kafka.")
        .group(Group::exclusive(), either)
        .argument(option(&["--command-config"], config).kind(Kind::File))
        .command("describe", "Describes the current active feature flags.", describe)
        .command("upgrade", "Upgrade one or more feature flags.", |it| change(it, "upgrade"))
        .command("downgrade", "Downgrade one or more feature flags.", |it| change(it, "downgrade"))
        .command(
            "disable",
            "Disable one or more feature flags. This is the same as downgrading the version to \
             zero.",
            disable,
        )
        .command(
            "version-mapping",
            "Look up the corresponding features for a given metadata version. Using the command \
             with no --release-version  argument will return the mapping for the latest stable \
             metadata version",
            version_mapping,
        )
        .command(
            "feature-dependencies",
            "Look up dependencies for a given feature version. If the feature is not known or the \
             version not yet defined, an error is thrown. Multiple features can be specified.",
            dependencies,
        )
}

fn describe(parser: Parser) -> Parser {
    let help = "The node id to which the requests should be sent. If not specified, the requests \
                will be sent to an arbitrary controller/broker.";
    parser.argument(option(&["--node-id"], help).kind(Kind::Integer))
}

fn change(parser: Parser, what: &str) -> Parser {
    let example = if what == "upgrade" { "3.3-IV3" } else { "3.3-IV0" };
    let metadata = format!(
        "DEPRECATED -- The level to which we should {what} the metadata. For example, {example}."
    );
    let verb = if what == "upgrade" { "update" } else { what };
    let release = format!(
        "The release version to {verb} all features to. For example, 3.9-IV0 will set \
         metadata.version=21 and kraft.version=1. Use the version-mapping command to learn which \
         features will be set for any given version."
    );
    let feature = format!(
        "A feature {what} we should perform, in feature=level format. For example: \
         `metadata.version=5`."
    );
    let parser = parser
        .argument(option(&["--metadata"], metadata))
        .argument(option(&["--release-version"], release))
        .argument(option(&["--feature"], feature).append());
    let parser = if what == "downgrade" {
        let help = "Perform this downgrade even if it may irreversibly destroy metadata.";
        parser.argument(option(&["--unsafe"], help).flag())
    } else {
        parser
    };
    let dry_run = format!("Validate this {what}, but do not perform it.");
    parser.argument(option(&["--dry-run"], dry_run).flag())
}

fn disable(parser: Parser) -> Parser {
    let help = "Disable this feature flag even if it may irreversibly destroy metadata.";
    parser
        .argument(option(&["--feature"], "A feature flag to disable.").append())
        .argument(option(&["--unsafe"], help).flag())
        .argument(option(&["--dry-run"], "Perform a dry-run of this disable operation.").flag())
}

fn version_mapping(parser: Parser) -> Parser {
    let help = format!(
        "The release version to use for the corresponding feature mapping. The minimum is \
         {OLDEST}; the default is {LATEST}"
    );
    parser.argument(option(&["--release-version"], help))
}

fn dependencies(parser: Parser) -> Parser {
    let help = "The feature and version to look up dependencies for, in feature=version format. \
                For example: `metadata.version=5`.";
    parser.argument(option(&["--feature"], help).required().append())
}
