//! Run files: each running node writes one, and commands find nodes through them.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::net::SocketAddr;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use headwater_base::properties;
use headwater_runtime::os::process_start_time;
use headwater_runtime::user_id;

/// The run file directory of nodes that run as system services. Only root can create directories in
/// `/run`.
const SYSTEM_FOLDER: &str = "/run/headwater";

/// A running node, as its run file describes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Running {
    pub pid: u32,
    /// The process's start time in clock ticks, which detects a reused process id.
    pub started: String,
    /// `node.id`.
    pub node_id: String,
    /// `process.roles`, as its configuration has it.
    pub roles: String,
    /// The command that started it: `start`, `server`, `run` or `kafka-server-start`.
    pub command: String,
    /// The listeners as `NAME://HOST:PORT`, the main client listener first. Empty while the node
    /// starts.
    pub listeners: Vec<String>,
    /// The advertised address of the main client listener, if that has GSSAPI. A Kerberos client
    /// derives the broker's principal from the host name that it connects to.
    pub kerberos_address: Option<String>,
    /// The running node's log directories (`log.dirs`).
    pub data: Vec<String>,
    /// The metrics address as `HOST:PORT`, prefixed with `https://` if it uses TLS.
    pub metrics: Option<String>,
    /// The URL of the node's HTTP services, if the node runs them.
    pub services: Option<String>,
    /// The id of the child process that runs the node's HTTP services, while it is running.
    pub services_pid: Option<u32>,
    /// The address of the SQL service's PostgreSQL port, if it is open.
    pub postgresql: Option<SocketAddr>,
    /// The cluster id; empty while the node starts.
    pub cluster_id: String,
    /// The log file, if the node logs to a file.
    pub log: Option<String>,
    /// The properties file for local clients, if they must authenticate.
    pub client_config: Option<String>,
    /// The feature flags for share groups and streams groups that were disabled (level 0) when the
    /// node started.
    pub features_off: Vec<String>,
    /// The node belongs to the process that started it, such as a test.
    pub owned: bool,
}

impl Running {
    /// An entry for this process, with only the process id and the start time set.
    pub fn this_process() -> Self {
        let pid = std::process::id();
        Self { pid, started: process_start_time(pid).unwrap_or_default(), ..Self::default() }
    }

    /// Whether the process has not ended.
    pub fn is_alive(&self) -> bool {
        process_start_time(self.pid).is_some_and(|started| started == self.started)
    }

    /// Whether the node has finished starting and serves clients.
    pub fn is_ready(&self) -> bool {
        !self.cluster_id.is_empty()
    }

    /// The address for local clients; `None` for a controller-only node.
    pub fn address(&self) -> Option<String> {
        let (_, address) = self.listeners.first()?.split_once("://")?;
        let is_broker = self.roles.split(',').any(|role| role.trim() == "broker");
        is_broker.then(|| match address.parse::<SocketAddr>() {
            Ok(any) if any.ip().is_unspecified() => format!("localhost:{}", any.port()),
            _ => address.to_owned(),
        })
    }

    /// The port of the first listener, by which users identify the node.
    pub fn port(&self) -> Option<u16> {
        self.listeners.first()?.rsplit(':').next()?.parse().ok()
    }

    fn text(&self) -> String {
        let pid = self.pid.to_string();
        let listeners = self.listeners.join(",");
        let data = self.data.join(",");
        let services_pid = self.services_pid.map(|pid| pid.to_string()).unwrap_or_default();
        let postgresql = self.postgresql.map(|address| address.to_string()).unwrap_or_default();
        let entries = [
            ("pid", pid.as_str()),
            ("started", &self.started),
            ("node.id", &self.node_id),
            ("process.roles", &self.roles),
            ("command", &self.command),
            ("listeners", &listeners),
            ("kerberos.address", self.kerberos_address.as_deref().unwrap_or_default()),
            ("log.dirs", &data),
            ("metrics", self.metrics.as_deref().unwrap_or_default()),
            ("services", self.services.as_deref().unwrap_or_default()),
            ("services.pid", &services_pid),
            ("postgresql", &postgresql),
            ("cluster.id", &self.cluster_id),
            ("log", self.log.as_deref().unwrap_or_default()),
            ("client.config", self.client_config.as_deref().unwrap_or_default()),
            ("features.off", &self.features_off.join(",")),
            ("owned", if self.owned { "true" } else { "" }),
        ];
        properties::write(entries)
    }

    fn of(pid: u32, entries: &BTreeMap<String, String>) -> Self {
        let of = |key: &str| entries.get(key).cloned().unwrap_or_default();
        let list =
            |key: &str| of(key).split(',').filter(|it| !it.is_empty()).map(str::to_owned).collect();
        let optional = |key: &str| Some(of(key)).filter(|value| !value.is_empty());
        Self {
            pid,
            started: of("started"),
            node_id: of("node.id"),
            roles: of("process.roles"),
            command: of("command"),
            listeners: list("listeners"),
            kerberos_address: optional("kerberos.address"),
            data: list("log.dirs"),
            metrics: optional("metrics"),
            services: optional("services"),
            services_pid: of("services.pid").parse().ok(),
            postgresql: of("postgresql").parse().ok(),
            cluster_id: of("cluster.id"),
            log: optional("log"),
            client_config: optional("client.config"),
            features_off: of("features.off")
                .split(',')
                .filter(|name| !name.is_empty())
                .map(str::to_owned)
                .collect(),
            owned: of("owned") == "true",
        }
    }
}

/// The locked file through which `headwater` commands discover a running node. It is deleted on
/// drop.
#[derive(Debug)]
pub struct RunFile {
    path: PathBuf,
    /// The open, locked run file. Commands in another PID namespace cannot see the node's process,
    /// and detect that it is running by this lock.
    locked: std::sync::Mutex<Option<fs::File>>,
}

impl RunFile {
    /// Writes the run file into this user's run file directory.
    pub fn of_this_user(node: &Running) -> io::Result<Self> {
        write(&folder()?, node)
    }

    /// Replaces the file's contents atomically.
    pub fn rewrite(&self, node: &Running) -> io::Result<()> {
        let mut locked = self.locked.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        let temporary = self.path.with_extension("tmp");
        fs::write(&temporary, node.text())?;
        let file = fs::File::open(&temporary)?;
        // Ignore lock errors: on a file system without locks, only the process id shows that the
        // run file is not stale.
        let _ = file.try_lock_shared();
        fs::rename(&temporary, &self.path)?;
        *locked = Some(file);
        Ok(())
    }
}

impl Drop for RunFile {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.path);
    }
}

/// This user's run file directory: `HEADWATER_RUN_DIR`, or else a directory under `XDG_RUNTIME_DIR`
/// or the temporary directory.
pub fn folder() -> io::Result<PathBuf> {
    let set =
        |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    if let Some(folder) = set("HEADWATER_RUN_DIR") {
        return Ok(folder);
    }
    if let Some(folder) = set("XDG_RUNTIME_DIR") {
        return Ok(folder.join("headwater"));
    }
    Ok(std::env::temp_dir().join(format!("headwater-{}", user_id())))
}

/// Writes the node's run file into a directory.
pub fn write(folder: &Path, node: &Running) -> io::Result<RunFile> {
    fs::DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    check_owner(folder)?;
    let file = RunFile { path: folder.join(format!("{}.pid", node.pid)), locked: None.into() };
    file.rewrite(node)?;
    Ok(file)
}

/// Rejects another user's directory, whose files cannot be trusted.
fn check_owner(folder: &Path) -> io::Result<()> {
    if fs::metadata(folder)?.uid() == user_id() {
        return Ok(());
    }
    let message = format!("{} belongs to another user", folder.display());
    Err(io::Error::new(io::ErrorKind::PermissionDenied, message))
}

/// This user's running nodes, by process id. Stale run files are removed.
pub fn running(folder: &Path) -> io::Result<Vec<Running>> {
    if !folder.exists() {
        return Ok(Vec::new());
    }
    check_owner(folder)?;
    read_all(folder)
}

/// This user's running nodes, and those that run as system services.
pub fn all_running() -> io::Result<Vec<Running>> {
    let own = folder()?;
    let mut found = running(&own)?;
    let system = Path::new(SYSTEM_FOLDER);
    if own != system && system.exists() {
        found.extend(read_all(system).unwrap_or_default());
    }
    Ok(found)
}

fn read_all(folder: &Path) -> io::Result<Vec<Running>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_none_or(|it| it != "pid") {
            continue;
        }
        match read(&path) {
            Some(running) => found.push(running),
            None if is_named_after_a_process(&path) => remove_unless_locked(&path),
            None => {}
        }
    }
    found.sort_by_key(|running| running.pid);
    Ok(found)
}

/// Whether a file has a run file's name. Other programs may keep their pid files in the directory.
fn is_named_after_a_process(path: &Path) -> bool {
    path.file_stem().is_some_and(|stem| stem.to_string_lossy().parse::<u32>().is_ok())
}

fn remove_unless_locked(path: &Path) {
    if fs::File::open(path)
        .is_ok_and(|file| !matches!(file.try_lock(), Err(fs::TryLockError::WouldBlock)))
    {
        let _ = fs::remove_file(path);
    }
}

/// The node with this process id, if it has written its run file.
pub fn find(folder: &Path, pid: u32) -> Option<Running> {
    read(&folder.join(format!("{pid}.pid")))
}

/// Reads a run file. Returns `None` unless the process that wrote it is still running.
fn read(path: &Path) -> Option<Running> {
    let entries = properties::parse(&fs::read_to_string(path).ok()?).ok()?;
    let pid = entries.get("pid")?.parse().ok()?;
    Some(Running::of(pid, &entries)).filter(Running::is_alive)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_file_is_valid_only_while_its_writer_runs() {
        let parent = headwater_testkit::TempDir::new("run-files");
        let folder = parent.join("run");
        assert_eq!(running(&folder).expect("no folder"), []);
        let node = Running {
            node_id: "7".to_owned(),
            roles: "broker,controller".to_owned(),
            command: "start".to_owned(),
            listeners: vec!["A://127.0.0.1:1".to_owned(), "B://[::1]:2".to_owned()],
            data: vec!["/a folder\\ä".to_owned()],
            ..Running::this_process()
        };
        let file = write(&folder, &node).expect("written");
        // Add two stale run files, which must be ignored and deleted: one whose process id has been
        // reused, and one whose process has exited.
        fs::write(folder.join("1.pid"), "pid=1\nstarted=0\n").expect("written");
        fs::write(folder.join("0.pid"), "pid=4294967295\nstarted=5\n").expect("written");
        assert_eq!(running(&folder).expect("read"), std::slice::from_ref(&node));
        assert_eq!(find(&folder, node.pid), Some(node));
        assert!(!folder.join("1.pid").exists() && !folder.join("0.pid").exists());
        drop(file);
        assert_eq!(running(&folder).expect("read"), []);
        fs::remove_dir(&folder).expect("empty");
    }

    #[test]
    fn the_file_of_a_node_in_another_pid_namespace_is_kept() {
        let directory = headwater_testkit::TempDir::new("run-files");
        let invisible = Running { pid: u32::MAX, ..Running::this_process() };
        let file = write(&directory, &invisible).expect("written");
        file.rewrite(&invisible).expect("rewritten");
        assert_eq!(running(&directory).expect("read"), []);
        assert!(file.path.exists());
    }

    #[test]
    fn the_pid_file_of_another_program_is_kept() {
        let directory = headwater_testkit::TempDir::new("run-files");
        fs::write(directory.join("kdc.pid"), "1234567\n").expect("written");

        assert_eq!(running(&directory).expect("read"), []);
        assert!(directory.join("kdc.pid").exists());
    }
}
