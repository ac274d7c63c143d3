//! Tests each AWS credential source against one mock HTTP server on the loopback interface, which
//! also acts as every AWS service endpoint.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use headwater_connect_data::{ErrorKind, Result};
use headwater_connector_api::{Context, FileAccess};
use headwater_http_client::header::HeaderMap;
use headwater_http_client::test_server::{Reply, Request, TestServer};
use headwater_testkit::TempDir;
use object_store::aws::AwsCredential;

use crate::credentials::Source;
use crate::environment::Environment;
use crate::{Aws, AwsConfig, MskSigner, Service};

const SERVICE: Service = Service {
    name: "lambda",
    region_setting: "region",
    default_region: None,
    endpoint_setting: "endpoint",
    provider_prefix: "provider",
    proxy_prefix: "proxy",
    process_name: "worker",
};
const FUTURE: &str = "2999-01-01T00:00:00Z";

type Pairs<'a> = &'a [(&'a str, &'a str)];

fn respond(requests: &mut Vec<Request>, request: Request) -> Reply {
    let json = |id: &str, expiration: &str| {
        let fields = format!(r#""AccessKeyId":"{id}","SecretAccessKey":"s","Token":"t-{id}""#);
        Reply::new(200, format!(r#"{{{fields},"Expiration":"{expiration}"}}"#))
    };

    let has_session = request.header("x-aws-ec2-metadata-token") == "session";
    let reply = match request.target.as_str() {
        "/latest/api/token" if request.method == "PUT" => Reply::new(200, "session"),
        "/latest/meta-data/iam/security-credentials/" if has_session => Reply::new(200, "role"),
        "/latest/meta-data/iam/security-credentials/role" if has_session => {
            json("INSTANCE", FUTURE)
        }
        "/container" => json(&format!("CONTAINER{}", request.header("authorization")), FUTURE),
        "/expiring" => json(&format!("KEY{}", requests.len()), "2020-01-01T00:00:00Z"),
        "/" if request.parameter("ExternalId").as_deref() == Some("a&b") => Reply::new(
            200,
            format!(
                "<Credentials><AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>session</SessionToken><Expiration>{FUTURE}</Expiration></Credentials>"
            ),
        ),
        "/call" => Reply::new(
            200,
            format!(
                "{} {}",
                request.header("authorization"),
                request.header("x-amz-security-token")
            ),
        ),
        _ if request.parameter("WebIdentityToken").as_deref() == Some("jwt") => Reply::new(
            200,
            format!(
                "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>{}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>{FUTURE}</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>",
                request.parameter("RoleArn").unwrap_or_default()
            ),
        ),
        _ => Reply::new(
            403,
            "<Error><Code>AccessDenied</Code><Message>Not authorized\nsecret</Message></Error>",
        ),
    };

    requests.push(request);
    reply
}

struct Fixture {
    server: TestServer<Vec<Request>>,
    home: TempDir,
}

impl Fixture {
    async fn new(name: &str) -> Self {
        let home = TempDir::new(name);
        std::fs::create_dir_all(home.join(".aws")).expect("a temporary directory");
        Self { server: TestServer::start(Vec::new(), respond).await, home }
    }

    fn file(&self, name: &str, text: &str) -> String {
        std::fs::write(self.home.join(name), text).expect("a temporary file");
        self.home.join(name).display().to_string()
    }

    fn aws(&self, settings: Pairs<'_>, variables: Pairs<'_>) -> Result<Aws> {
        let url = self.server.url();
        let home = self.home.display().to_string();
        let mocked = [
            ("HOME", &*home),
            ("AWS_ENDPOINT_URL", url),
            ("AWS_EC2_METADATA_SERVICE_ENDPOINT", url),
            ("AWS_REGION", "eu-west-1"),
        ];
        let context = Context::new("test", 0, FileAccess::Unrestricted);
        let environment = environment(&[&mocked, variables].concat());
        Aws::with_environment(
            &SERVICE,
            &config(settings),
            &context,
            Duration::from_secs(60),
            &environment,
        )
    }

    async fn key_id(&self, settings: Pairs<'_>, variables: Pairs<'_>) -> Result<String> {
        let signature = call(&self.aws(settings, variables)?).await?;
        Ok(signature.split(['=', '/']).nth(1).unwrap_or_default().to_owned())
    }
}

fn environment(variables: Pairs<'_>) -> Environment {
    Environment(
        variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect(),
    )
}

fn config(settings: Pairs<'_>) -> AwsConfig {
    AwsConfig::declaration(&SERVICE).parse(&environment(settings).0).expect("valid settings")
}

/// Sends a signed request to the mock server, and returns the `Authorization` header and session
/// token that it echoes.
async fn call(aws: &Aws) -> Result<String> {
    let response = aws.post("/call", HeaderMap::new(), Vec::new()).await?;
    Ok(String::from_utf8_lossy(&response.body).into_owned())
}

#[tokio::test]
async fn each_source_takes_precedence_over_the_later_ones() -> Result<()> {
    let fixture = Fixture::new("order").await;
    let container = format!("{}/container", fixture.server.url());
    let (pod_token, web_token) = (fixture.file("pod", "-POD\n"), fixture.file("web", "jwt"));
    fixture.file(".aws/credentials", "[other]\naws_access_key_id=PROFILE\naws_secret_access_key=s");
    let steps: [(Pairs<'_>, &str); 7] = [
        (&[], "INSTANCE"),
        (&[("AWS_CONTAINER_CREDENTIALS_FULL_URI", &container)], "CONTAINER"),
        (&[("AWS_CONTAINER_AUTHORIZATION_TOKEN", "-TASK")], "CONTAINER-TASK"),
        (&[("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", &pod_token)], "CONTAINER-POD"),
        (&[("AWS_PROFILE", "other")], "PROFILE"),
        (&[("AWS_WEB_IDENTITY_TOKEN_FILE", &web_token), ("AWS_ROLE_ARN", "WEB")], "WEB"),
        (&[("AWS_ACCESS_KEY_ID", "VARIABLE"), ("AWS_SECRET_ACCESS_KEY", "s")], "VARIABLE"),
    ];
    let mut variables = Vec::new();
    for (added, expected) in steps {
        variables.extend_from_slice(added);
        assert_eq!(fixture.key_id(&[], &variables).await?, expected);
    }
    let settings = [("aws.access.key.id", "SETTING"), ("aws.secret.access.key", "s")];
    assert_eq!(fixture.key_id(&settings, &variables).await?, "SETTING");
    Ok(())
}

#[tokio::test]
async fn disabled_instance_metadata_gets_no_request() {
    let fixture = Fixture::new("disabled").await;
    let error = fixture
        .key_id(&[], &[("AWS_EC2_METADATA_DISABLED", "TRUE")])
        .await
        .expect_err("no credentials");
    assert!(error.message().starts_with("No AWS credentials were found"), "{error}");
    assert!(fixture.server.state().is_empty());
}

#[tokio::test]
async fn credentials_are_cached_until_they_expire() -> Result<()> {
    let fixture = Fixture::new("cache").await;
    for (path, expected_requests) in [("/container", 1), ("/expiring", 2)] {
        let url = format!("{}{path}", fixture.server.url());
        let aws = fixture.aws(&[], &[("AWS_CONTAINER_CREDENTIALS_FULL_URI", &url)])?;
        let signature = call(&aws).await.and(call(&aws).await)?;
        assert!(
            signature.contains("/eu-west-1/lambda/aws4_request") && signature.contains(" t-"),
            "{signature}"
        );
        assert_eq!(
            fixture.server.state().iter().filter(|request| request.target == path).count(),
            expected_requests
        );
    }
    Ok(())
}

#[tokio::test]
async fn profile_files_are_read_as_people_save_them() -> Result<()> {
    let fixture = Fixture::new("profile").await;
    let config = "\u{feff}[default]\r\nregion = us-east-2\r\n[profile  work] ; mine\r\n  region = \
                  ap-south-1 # near\r\n  s3 =\r\n    region = no\r\n  aws_access_key_id = OLD\r\n\
                  [profile admin]\r\nrole_arn = arn\r\nsource_profile = work\r\n";
    fixture.file(".aws/config", config);
    fixture
        .file("keys", "# keys\n\n[ work ]\nAWS_ACCESS_KEY_ID = NEW\naws_secret_access_key=a#b=\n");
    let variables = |profile| {
        [("AWS_PROFILE", profile), ("AWS_SHARED_CREDENTIALS_FILE", "~/keys"), ("AWS_REGION", "")]
    };
    let signature = call(&fixture.aws(&[], &variables("work"))?).await?;
    assert!(
        signature.contains("Credential=NEW/") && signature.contains("/ap-south-1/"),
        "{signature}"
    );
    for (profile, expected) in
        [("admin", "has role_arn, which is not supported"), ("typo", "typo, which does not exist")]
    {
        let error = fixture
            .key_id(&[("region", "eu-west-1")], &variables(profile))
            .await
            .expect_err(profile);
        assert!(error.message().contains(expected), "{error}");
    }
    Ok(())
}

#[tokio::test]
async fn a_refused_web_identity_is_fatal_and_its_token_is_not_shown() {
    let fixture = Fixture::new("refused").await;
    let token = fixture.file("web", "wrong-jwt");
    let variables = [("AWS_WEB_IDENTITY_TOKEN_FILE", &*token), ("AWS_ROLE_ARN", "WEB")];
    let error = fixture.key_id(&[], &variables).await.expect_err("a refusal");
    let expected = "Cannot get AWS credentials from the web identity: The server responded 403 \
                    Forbidden, AccessDenied: Not authorized";
    assert_eq!((error.kind(), error.message()), (ErrorKind::Fatal, expected));
    assert_eq!(fixture.server.state().len(), 1, "no other source is tried");
}

/// This test makes no network request, because `Source::find` only selects a credential source.
#[test]
fn container_addresses_and_incomplete_keys_are_checked() {
    let find = |name, value| {
        Source::find(&config(&[]), &environment(&[(name, value)]), "eu-west-1", "worker")
    };
    let relative = find("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/id");
    assert!(
        matches!(relative, Ok(Source::Container(container)) if container.url.path() == "/v2/id")
    );
    assert!(find("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://credentials.invalid/").is_err());
    assert!(find("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://[::1]:1/").is_ok());
    assert!(find("AWS_ACCESS_KEY_ID", "WITHOUT-SECRET").is_err());
}

#[tokio::test]
async fn a_role_is_assumed_once_with_the_other_credentials_and_a_refusal_is_fatal() -> Result<()> {
    let fixture = Fixture::new("role").await;
    let arn = "arn:aws:iam::123456789012:role/archive";
    let settings = |id| {
        [
            ("aws.access.key.id", "BASE"),
            ("aws.secret.access.key", "s"),
            ("provider.sts.role.arn", arn),
            ("provider.sts.role.external.id", id),
        ]
    };
    let aws = fixture.aws(&settings("a&b"), &[])?;
    let signature = call(&aws).await.and(call(&aws).await)?;
    assert!(
        signature.contains("Credential=ROLE/") && signature.ends_with(" session"),
        "{signature}"
    );
    let requests = fixture.server.state().clone();
    let signature = requests[0].header("authorization");
    assert!(signature.contains("Credential=BASE/") && signature.contains("/sts/"), "{signature}");
    assert_eq!((requests.len(), requests[0].parameter("RoleArn").as_deref()), (3, Some(arn)));
    let error = fixture.key_id(&settings("wrong"), &[]).await.expect_err("a refusal");
    assert!(
        error.kind() == ErrorKind::Fatal && error.message().contains("AccessDenied"),
        "{error}"
    );
    Ok(())
}

/// Checks that MSK IAM tokens have the signatures that botocore's `SigV4QueryAuth` computes, which
/// AWS's MSK signer for Python uses.
#[test]
fn an_msk_token_has_the_signature_that_botocore_computes() {
    for (token, signature) in [
        (None, "5a743cd7153f8ddf611c92608d02ab34ce24f71185f757e90613cc87ecdac4a9"),
        (Some("a/b+c="), "60f96b66edecb2f32cdbb00576cfe2b78c8c4559917a2a65852eec55d72ae714"),
    ] {
        let key = AwsCredential {
            key_id: "KEY".into(),
            secret_key: "secret".into(),
            token: token.map(String::from),
        };
        let url = crate::msk::presigned_url(
            &key,
            "eu-west-1",
            "2026-01-02T03:04:05Z".parse().expect("a time"),
        );
        assert!(url.ends_with(signature), "{url}");
    }
}

#[tokio::test]
async fn an_msk_token_has_the_region_of_the_brokers_and_the_role_of_the_options() -> Result<()> {
    let fixture = Fixture::new("msk").await;
    let variables = environment(&[
        ("AWS_ENDPOINT_URL", fixture.server.url()),
        ("AWS_REGION", "us-east-1"),
        ("AWS_ACCESS_KEY_ID", "BASE"),
        ("AWS_SECRET_ACCESS_KEY", "s"),
    ]);
    let context = Context::new("test", 0, FileAccess::Unrestricted);
    let signer = |servers, options| {
        MskSigner::with_environment(servers, &environment(options).0, &context, &variables)
    };
    let role: Pairs<'_> = &[("awsRoleArn", "arn"), ("awsRoleExternalId", "a&b")];
    // The signer only parses the region from the broker host names; it does not connect to them.
    for (servers, options, region, key) in [
        ("b-1.a.c2.kafka.eu-west-3.amazonaws.com:9098,other:1", role, "eu-west-3", "ROLE"),
        ("localhost:9098", &[][..], "us-east-1", "BASE"),
    ] {
        let url = URL_SAFE_NO_PAD.decode(signer(servers, options)?.token().await?).expect("Base64");
        let url = String::from_utf8_lossy(&url);
        assert!(
            url.starts_with(&format!("https://kafka.{region}."))
                && url.contains(&format!("Credential={key}%2F")),
            "{url}"
        );
    }
    assert!(signer("localhost:9098", &[("awsProfileName", "admin")]).is_err());
    Ok(())
}
