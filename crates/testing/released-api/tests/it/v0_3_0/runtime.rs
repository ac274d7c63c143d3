//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_runtime::IoPool
fn IoPool_members(a: &IoPool) { match a { IoPool { .. } => {  } } }
fn IoPool_try_submit(this: &IoPool, job: Job) -> Result<(), Job> { <IoPool>::try_submit(this, job) }
fn IoPool_submit_now(this: &IoPool, job: Job) { <IoPool>::submit_now(this, job) }
fn IoPool_submit(this: &IoPool, job: Job) -> impl Future<Output = ()> { <IoPool>::submit(this, job) }
fn IoPool_submit_is_send(this: &IoPool, job: Job) { send(<IoPool>::submit(this, job)) }
fn IoPool_run<T: Send + 'static>(this: &IoPool, work: impl FnOnce() -> T + Send + 'static) -> impl Future<Output = T> { <IoPool>::run::<T>(this, work) }
fn IoPool_run_is_send<T: Send + 'static + Send + Sync>(this: &IoPool, work: impl FnOnce() -> T + Send + 'static + Send + Sync) { send(<IoPool>::run::<T>(this, work)) }
fn IoPool_run_is_sync<T: Send + 'static + Send + Sync>(this: &IoPool, work: impl FnOnce() -> T + Send + 'static + Send + Sync) { sync(<IoPool>::run::<T>(this, work)) }
fn IoPool_queued(this: &IoPool) -> u64 { <IoPool>::queued(this) }
fn IoPool_traits(a: Box<IoPool>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone> { a }

// headwater_runtime::Incoming
fn Incoming_members(a: &Incoming) { match a { Incoming { .. } => {  } } }
fn Incoming_peer_addr(this: &Incoming) -> std::net::SocketAddr { <Incoming>::peer_addr(this) }
fn Incoming_open(this: Incoming, a1: &Runtime) -> std::io::Result<headwater_runtime::Stream> { <Incoming>::open(this, a1) }
fn Incoming_traits(a: Box<Incoming>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_runtime::Listener
fn Listener_members(a: &headwater_runtime::Listener) { match a { headwater_runtime::Listener { .. } => {  } } }
fn Listener_accept(this: &headwater_runtime::Listener) -> impl Future<Output = std::io::Result<Incoming>> { <headwater_runtime::Listener>::accept(this) }
fn Listener_accept_is_send(this: &headwater_runtime::Listener) { send(<headwater_runtime::Listener>::accept(this)) }
fn Listener_accept_is_sync(this: &headwater_runtime::Listener) { sync(<headwater_runtime::Listener>::accept(this)) }
fn Listener_local_addr(this: &headwater_runtime::Listener) -> std::net::SocketAddr { <headwater_runtime::Listener>::local_addr(this) }
fn Listener_traits(a: Box<headwater_runtime::Listener>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_runtime::Stream
fn Stream_members(a: &headwater_runtime::Stream) { match a { headwater_runtime::Stream { .. } => {  } } }
fn Stream_try_read(this: &headwater_runtime::Stream, buffer: &mut [u8]) -> std::io::Result<usize> { <headwater_runtime::Stream>::try_read(this, buffer) }
fn Stream_try_read_vec(this: &headwater_runtime::Stream, buffer: &mut Vec<u8>, limit: usize) -> std::io::Result<usize> { <headwater_runtime::Stream>::try_read_vec(this, buffer, limit) }
fn Stream_try_write(this: &headwater_runtime::Stream, bytes: &[u8], more: bool) -> std::io::Result<usize> { <headwater_runtime::Stream>::try_write(this, bytes, more) }
fn Stream_try_write_vectored(this: &headwater_runtime::Stream, parts: &[std::io::IoSlice<'_>], more: bool) -> std::io::Result<usize> { <headwater_runtime::Stream>::try_write_vectored(this, parts, more) }
fn Stream_try_send_file(this: &headwater_runtime::Stream, file: &dyn DiskFile, offset: u64, len: u64) -> std::io::Result<usize> { <headwater_runtime::Stream>::try_send_file(this, file, offset, len) }
fn Stream_poll_readable(this: &headwater_runtime::Stream, context: &mut std::task::Context<'_>) -> std::task::Poll<std::io::Result<()>> { <headwater_runtime::Stream>::poll_readable(this, context) }
fn Stream_poll_writable(this: &headwater_runtime::Stream, context: &mut std::task::Context<'_>) -> std::task::Poll<std::io::Result<()>> { <headwater_runtime::Stream>::poll_writable(this, context) }
fn Stream_readable(this: &headwater_runtime::Stream) -> impl Future<Output = std::io::Result<()>> { <headwater_runtime::Stream>::readable(this) }
fn Stream_readable_is_send(this: &headwater_runtime::Stream) { send(<headwater_runtime::Stream>::readable(this)) }
fn Stream_readable_is_sync(this: &headwater_runtime::Stream) { sync(<headwater_runtime::Stream>::readable(this)) }
fn Stream_writable(this: &headwater_runtime::Stream) -> impl Future<Output = std::io::Result<()>> { <headwater_runtime::Stream>::writable(this) }
fn Stream_writable_is_send(this: &headwater_runtime::Stream) { send(<headwater_runtime::Stream>::writable(this)) }
fn Stream_writable_is_sync(this: &headwater_runtime::Stream) { sync(<headwater_runtime::Stream>::writable(this)) }
fn Stream_read(this: &headwater_runtime::Stream, buffer: &mut [u8]) -> impl Future<Output = std::io::Result<usize>> { <headwater_runtime::Stream>::read(this, buffer) }
fn Stream_read_is_send(this: &headwater_runtime::Stream, buffer: &mut [u8]) { send(<headwater_runtime::Stream>::read(this, buffer)) }
fn Stream_read_is_sync(this: &headwater_runtime::Stream, buffer: &mut [u8]) { sync(<headwater_runtime::Stream>::read(this, buffer)) }
fn Stream_read_exact(this: &headwater_runtime::Stream, buffer: &mut [u8]) -> impl Future<Output = std::io::Result<()>> { <headwater_runtime::Stream>::read_exact(this, buffer) }
fn Stream_read_exact_is_send(this: &headwater_runtime::Stream, buffer: &mut [u8]) { send(<headwater_runtime::Stream>::read_exact(this, buffer)) }
fn Stream_read_exact_is_sync(this: &headwater_runtime::Stream, buffer: &mut [u8]) { sync(<headwater_runtime::Stream>::read_exact(this, buffer)) }
fn Stream_write(this: &headwater_runtime::Stream, bytes: &[u8]) -> impl Future<Output = std::io::Result<usize>> { <headwater_runtime::Stream>::write(this, bytes) }
fn Stream_write_is_send(this: &headwater_runtime::Stream, bytes: &[u8]) { send(<headwater_runtime::Stream>::write(this, bytes)) }
fn Stream_write_is_sync(this: &headwater_runtime::Stream, bytes: &[u8]) { sync(<headwater_runtime::Stream>::write(this, bytes)) }
fn Stream_write_all(this: &headwater_runtime::Stream, bytes: &[u8]) -> impl Future<Output = std::io::Result<()>> { <headwater_runtime::Stream>::write_all(this, bytes) }
fn Stream_write_all_is_send(this: &headwater_runtime::Stream, bytes: &[u8]) { send(<headwater_runtime::Stream>::write_all(this, bytes)) }
fn Stream_write_all_is_sync(this: &headwater_runtime::Stream, bytes: &[u8]) { sync(<headwater_runtime::Stream>::write_all(this, bytes)) }
fn Stream_write_vectored(this: &headwater_runtime::Stream, parts: &[std::io::IoSlice<'_>]) -> impl Future<Output = std::io::Result<usize>> { <headwater_runtime::Stream>::write_vectored(this, parts) }
fn Stream_write_vectored_is_send(this: &headwater_runtime::Stream, parts: &[std::io::IoSlice<'_>]) { send(<headwater_runtime::Stream>::write_vectored(this, parts)) }
fn Stream_write_vectored_is_sync(this: &headwater_runtime::Stream, parts: &[std::io::IoSlice<'_>]) { sync(<headwater_runtime::Stream>::write_vectored(this, parts)) }
fn Stream_write_vectored_more(this: &headwater_runtime::Stream, parts: &[std::io::IoSlice<'_>]) -> impl Future<Output = std::io::Result<usize>> { <headwater_runtime::Stream>::write_vectored_more(this, parts) }
fn Stream_write_vectored_more_is_send(this: &headwater_runtime::Stream, parts: &[std::io::IoSlice<'_>]) { send(<headwater_runtime::Stream>::write_vectored_more(this, parts)) }
fn Stream_write_vectored_more_is_sync(this: &headwater_runtime::Stream, parts: &[std::io::IoSlice<'_>]) { sync(<headwater_runtime::Stream>::write_vectored_more(this, parts)) }
fn Stream_send_file(this: &headwater_runtime::Stream, file: &dyn DiskFile, offset: u64, len: u64) -> impl Future<Output = std::io::Result<usize>> { <headwater_runtime::Stream>::send_file(this, file, offset, len) }
fn Stream_send_file_is_send(this: &headwater_runtime::Stream, file: &dyn DiskFile, offset: u64, len: u64) { send(<headwater_runtime::Stream>::send_file(this, file, offset, len)) }
fn Stream_send_file_is_sync(this: &headwater_runtime::Stream, file: &dyn DiskFile, offset: u64, len: u64) { sync(<headwater_runtime::Stream>::send_file(this, file, offset, len)) }
fn Stream_release(this: headwater_runtime::Stream) -> std::io::Result<Incoming> { <headwater_runtime::Stream>::release(this) }
fn Stream_peer_addr(this: &headwater_runtime::Stream) -> std::net::SocketAddr { <headwater_runtime::Stream>::peer_addr(this) }
fn Stream_local_addr(this: &headwater_runtime::Stream) -> std::net::SocketAddr { <headwater_runtime::Stream>::local_addr(this) }
fn Stream_shutdown(this: &headwater_runtime::Stream) -> std::io::Result<()> { <headwater_runtime::Stream>::shutdown(this) }
fn Stream_set_nodelay(this: &headwater_runtime::Stream, on: bool) -> std::io::Result<()> { <headwater_runtime::Stream>::set_nodelay(this, on) }
fn Stream_traits(a: Box<headwater_runtime::Stream>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_runtime::DirLock
fn DirLock_members(a: &DirLock) { match a { DirLock { .. } => {  } } }
fn DirLock_traits(a: Box<DirLock>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_client::Runtime
fn Runtime_members(a: &Runtime) { match a { Runtime { .. } => {  } } }
fn Runtime_now(this: &Runtime) -> Tick { <Runtime>::now(this) }
fn Runtime_wall_clock_ms(this: &Runtime) -> i64 { <Runtime>::wall_clock_ms(this) }
fn Runtime_random_u64(this: &Runtime) -> u64 { <Runtime>::random_u64(this) }
fn Runtime_random_bytes(this: &Runtime, bytes: &mut [u8]) { <Runtime>::random_bytes(this, bytes) }
fn Runtime_sleep(this: &Runtime, duration: std::time::Duration) -> Sleep { <Runtime>::sleep(this, duration) }
fn Runtime_sleep_until(this: &Runtime, deadline: Tick) -> Sleep { <Runtime>::sleep_until(this, deadline) }
fn Runtime_timeout<F: Future>(this: &Runtime, duration: std::time::Duration, future: F) -> impl Future<Output = Result<F::Output, Elapsed>> { <Runtime>::timeout::<F>(this, duration, future) }
fn Runtime_timeout_is_send<F: Future + Send + Sync>(this: &Runtime, duration: std::time::Duration, future: F) { send(<Runtime>::timeout::<F>(this, duration, future)) }
fn Runtime_timeout_is_sync<F: Future + Send + Sync>(this: &Runtime, duration: std::time::Duration, future: F) { sync(<Runtime>::timeout::<F>(this, duration, future)) }
fn Runtime_timeout_at<F: Future>(this: &Runtime, deadline: Tick, future: F) -> impl Future<Output = Result<F::Output, Elapsed>> { <Runtime>::timeout_at::<F>(this, deadline, future) }
fn Runtime_timeout_at_is_send<F: Future + Send + Sync>(this: &Runtime, deadline: Tick, future: F) { send(<Runtime>::timeout_at::<F>(this, deadline, future)) }
fn Runtime_timeout_at_is_sync<F: Future + Send + Sync>(this: &Runtime, deadline: Tick, future: F) { sync(<Runtime>::timeout_at::<F>(this, deadline, future)) }
fn Runtime_planted(this: &Runtime) -> PlantedBug { <Runtime>::planted(this) }
fn Runtime_cores(this: &Runtime) -> usize { <Runtime>::cores(this) }
fn Runtime_control_core(this: &Runtime) -> usize { <Runtime>::control_core(this) }
fn Runtime_current_core(this: &Runtime) -> usize { <Runtime>::current_core(this) }
fn Runtime_core_time(this: &Runtime) -> std::time::Duration { <Runtime>::core_time(this) }
fn Runtime_spawn_local<F>(this: &Runtime, name: &'static str, future: F) -> TaskHandle<F::Output> where F: Future + 'static, F::Output: 'static { <Runtime>::spawn_local::<F>(this, name, future) }
fn Runtime_spawn_detached(this: &Runtime, name: &'static str, future: impl Future<Output = ()> + 'static) { <Runtime>::spawn_detached(this, name, future) }
fn Runtime_spawn_on<F, Made>(this: &Runtime, core: usize, name: &'static str, make: F) where F: FnOnce(Runtime) -> Made + Send + 'static, Made: Future<Output = ()> + 'static { <Runtime>::spawn_on::<F, Made>(this, core, name, make) }
fn Runtime_listen(this: &Runtime, address: std::net::SocketAddr, options: ListenOptions) -> impl Future<Output = std::io::Result<headwater_runtime::Listener>> { <Runtime>::listen(this, address, options) }
fn Runtime_listen_is_send(this: &Runtime, address: std::net::SocketAddr, options: ListenOptions) { send(<Runtime>::listen(this, address, options)) }
fn Runtime_listen_is_sync(this: &Runtime, address: std::net::SocketAddr, options: ListenOptions) { sync(<Runtime>::listen(this, address, options)) }
fn Runtime_connect(this: &Runtime, address: std::net::SocketAddr) -> impl Future<Output = std::io::Result<headwater_runtime::Stream>> { <Runtime>::connect(this, address) }
fn Runtime_connect_is_send(this: &Runtime, address: std::net::SocketAddr) { send(<Runtime>::connect(this, address)) }
fn Runtime_connect_is_sync(this: &Runtime, address: std::net::SocketAddr) { sync(<Runtime>::connect(this, address)) }
fn Runtime_resolve(this: &Runtime, host: &str, port: u16) -> impl Future<Output = std::io::Result<Vec<std::net::SocketAddr>>> { <Runtime>::resolve(this, host, port) }
fn Runtime_resolve_is_send(this: &Runtime, host: &str, port: u16) { send(<Runtime>::resolve(this, host, port)) }
fn Runtime_resolve_is_sync(this: &Runtime, host: &str, port: u16) { sync(<Runtime>::resolve(this, host, port)) }
fn Runtime_host_name(this: &Runtime) -> String { <Runtime>::host_name(this) }
fn Runtime_boot_id(this: &Runtime) -> Option<String> { <Runtime>::boot_id(this) }
fn Runtime_disk(this: &Runtime, root: &std::path::Path) -> std::io::Result<std::sync::Arc<dyn Disk>> { <Runtime>::disk(this, root) }
fn Runtime_read_file(this: &Runtime, path: &std::path::Path, max_bytes: u64) -> std::io::Result<Vec<u8>> { <Runtime>::read_file(this, path, max_bytes) }
fn Runtime_absolute(this: &Runtime, path: &std::path::Path) -> std::path::PathBuf { <Runtime>::absolute(this, path) }
fn Runtime_disk_space(this: &Runtime, root: &std::path::Path) -> std::io::Result<DiskSpace> { <Runtime>::disk_space(this, root) }
fn Runtime_open_files(this: &Runtime) -> (u64, u64) { <Runtime>::open_files(this) }
fn Runtime_files_crowded(this: &Runtime) -> impl Future<Output = ()> { <Runtime>::files_crowded(this) }
fn Runtime_files_crowded_is_send(this: &Runtime) { send(<Runtime>::files_crowded(this)) }
fn Runtime_files_crowded_is_sync(this: &Runtime) { sync(<Runtime>::files_crowded(this)) }
fn Runtime_create_root(this: &Runtime, root: &std::path::Path) -> std::io::Result<()> { <Runtime>::create_root(this, root) }
fn Runtime_lock_dir(this: &Runtime, root: &std::path::Path) -> std::io::Result<DirLock> { <Runtime>::lock_dir(this, root) }
fn Runtime_is_cached(this: &Runtime, file: &dyn DiskFile, offset: u64, len: u64) -> bool { <Runtime>::is_cached(this, file, offset, len) }
fn Runtime_read_nowait(this: &Runtime, file: &dyn DiskFile, buffer: &mut [u8], offset: u64) -> std::io::Result<Option<usize>> { <Runtime>::read_nowait(this, file, buffer, offset) }
fn Runtime_io_pool(this: &Runtime, name: &str, threads: usize, queue: usize) -> std::io::Result<IoPool> { <Runtime>::io_pool(this, name, threads, queue) }
fn Runtime_shutdown_signal(this: &Runtime) -> impl Future<Output = std::io::Result<headwater_runtime::Signal>> { <Runtime>::shutdown_signal(this) }
fn Runtime_shutdown_signal_is_send(this: &Runtime) { send(<Runtime>::shutdown_signal(this)) }
fn Runtime_shutdown_signal_is_sync(this: &Runtime) { sync(<Runtime>::shutdown_signal(this)) }
fn Runtime_impatient_signal(this: &Runtime) -> impl Future<Output = std::io::Result<headwater_runtime::Signal>> { <Runtime>::impatient_signal(this) }
fn Runtime_impatient_signal_is_send(this: &Runtime) { send(<Runtime>::impatient_signal(this)) }
fn Runtime_impatient_signal_is_sync(this: &Runtime) { sync(<Runtime>::impatient_signal(this)) }
fn Runtime_process_usage(this: &Runtime) -> Option<ProcessUsage> { <Runtime>::process_usage(this) }
fn Runtime_traits(a: Box<Runtime>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_runtime::Cancelled
fn Cancelled_members(a: &Cancelled) { match a { Cancelled => {  } } }
fn Cancelled_traits(a: Box<Cancelled>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_runtime::TaskHandle
fn TaskHandle_members<T>(a: &TaskHandle<T>) { match a { TaskHandle { .. } => {  } } }
fn TaskHandle_abort<T>(this: &TaskHandle<T>) { <TaskHandle<T>>::abort(this) }
fn TaskHandle_is_finished<T>(this: &TaskHandle<T>) -> bool { <TaskHandle<T>>::is_finished(this) }
fn TaskHandle_traits<T>(a: Box<TaskHandle<T>>) -> Box<impl ?Sized + Send + Sync> where T: Send { a }
fn TaskHandle_traits_2<T>(a: Box<TaskHandle<T>>) -> Box<impl ?Sized + Unpin + Future<Output = Result<T, Cancelled>> + std::fmt::Debug> { a }

// headwater_runtime::Tick
fn Tick_members(a: &Tick) { match a { Tick(b0) => { let _: *const u64 = b0; } } }
fn Tick_NEVER() -> Tick { <Tick>::NEVER }
fn Tick_as_millis(this: Tick) -> u64 { <Tick>::as_millis(this) }
fn Tick_since(this: Tick, earlier: Tick) -> std::time::Duration { <Tick>::since(this, earlier) }
fn Tick_traits(a: Box<Tick>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash + std::ops::Add<std::time::Duration, Output = Tick> + std::ops::AddAssign<std::time::Duration> + std::ops::Sub<Output = std::time::Duration>> { a }

// headwater_runtime::Elapsed
fn Elapsed_members(a: &Elapsed) { match a { Elapsed => {  } } }
fn Elapsed_traits(a: Box<Elapsed>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_runtime::Sleep
fn Sleep_members(a: &Sleep) { match a { Sleep { .. } => {  } } }
fn Sleep_traits(a: Box<Sleep>) -> Box<impl ?Sized + Send + Sync + Unpin + Future<Output = ()>> { a }

// headwater_runtime::DiskSpace
fn DiskSpace_members(a: &DiskSpace) { match a { DiskSpace { total: b0, usable: b1 } => { let _: *const u64 = b0; let _: *const u64 = b1; } } }
fn DiskSpace_traits(a: Box<DiskSpace>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_runtime::Job
fn Job_alias(a: Box<Job>) -> Box<Box<dyn FnOnce() + Send>> { a }

// headwater_runtime::ListenOptions
fn ListenOptions_members(a: &ListenOptions) { match a { ListenOptions { backlog: b0, send_buffer: b1, receive_buffer: b2, only_ipv6: b3 } => { let _: *const u32 = b0; let _: *const Option<u32> = b1; let _: *const Option<u32> = b2; let _: *const bool = b3; } } }
fn ListenOptions_traits(a: Box<ListenOptions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default> { a }

// headwater_runtime::Signal
fn Signal_members(a: &headwater_runtime::Signal) { match a { headwater_runtime::Signal::Interrupt => {  } headwater_runtime::Signal::Terminate => {  } headwater_runtime::Signal::Hangup => {  } } }
fn Signal_traits(a: Box<headwater_runtime::Signal>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_runtime::ProcessUsage
fn ProcessUsage_members(a: &ProcessUsage) { match a { ProcessUsage { resident_bytes: b0, virtual_bytes: b1, cpu: b2, core_cpu: b3, threads: b4, open_files: b5, max_files: b6 } => { let _: *const u64 = b0; let _: *const u64 = b1; let _: *const std::time::Duration = b2; let _: *const Vec<std::time::Duration> = b3; let _: *const u64 = b4; let _: *const u64 = b5; let _: *const Option<u64> = b6; } } }
fn ProcessUsage_traits(a: Box<ProcessUsage>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }
