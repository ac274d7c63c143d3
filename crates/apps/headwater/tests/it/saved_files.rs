//! Tests reading `server.properties` in the various encodings and line endings that text editors
//! save.

use std::path::Path;
use std::process::Command;

use crate::node::TestDir;

fn storage(file: &Path, words: &[&str]) -> (bool, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_headwater"));
    let output = command.arg("storage").args(words).arg("-c").arg(file).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.success(), text)
}

#[test]
fn a_configuration_names_the_same_directory_in_every_encoding() {
    let folder = TestDir::new();
    let data = folder.path().join("Größe");
    let text = format!(
        "node.id=1\r\n# Größe\r\nprocess.roles=broker,controller\r\n\
         controller.listener.names=CONTROLLER\r\n\
         listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\r\n\
         controller.quorum.voters=1@127.0.0.1:9093\r\nlog.dirs={}\r\n",
        data.display()
    );

    let utf16 = [0xFEFF].into_iter().chain(text.encode_utf16()).flat_map(u16::to_le_bytes);
    let saved: [(&str, Vec<u8>); 4] = [
        ("latin1", text.chars().map(|letter| letter as u8).collect()),
        ("utf8", text.as_bytes().to_vec()),
        ("utf8-with-mark", ["\u{feff}", &text].concat().into_bytes()),
        ("utf16", utf16.collect()),
    ];

    for (number, (name, bytes)) in saved.into_iter().enumerate() {
        let file = folder.path().join(name);
        std::fs::write(&file, bytes).unwrap();
        if number == 0 {
            let (done, said) = storage(&file, &["format", "-t", "MkU3OEVBNTcwNTJENDM2Qg"]);
            assert!(done && data.join("meta.properties").exists(), "{said}");
        }
        let (fine, said) = storage(&file, &["info"]);
        assert!(
            fine && said.contains(data.to_str().unwrap()) && said.contains("node.id=1"),
            "{name}: {said}"
        );
    }
}

#[test]
fn a_file_that_is_no_text_is_refused_with_the_cause() {
    let folder = TestDir::new();
    let file = folder.path().join("server.properties");
    std::fs::write(
        &file,
        "node.id=1\n".encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>(),
    )
    .unwrap();
    let (fine, said) = storage(&file, &["info"]);
    assert!(!fine && said.contains("UTF-16 without a byte order mark"), "{said}");
}
