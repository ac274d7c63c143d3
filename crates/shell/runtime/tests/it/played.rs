//! A test helper that uses a seccomp filter to force the result of a system call, so that tests can
//! imitate the behavior of other kernels.

/// Runs `scenario` on a thread where the system call `call` does nothing and fails with `errno`, or
/// returns 0 if `errno` is 0. Child threads inherit the filter.
pub fn play(call: libc::c_long, errno: libc::c_int, scenario: impl FnOnce() + Send) {
    std::thread::scope(|scope| {
        let played = scope.spawn(|| {
            filter(call as u32, errno as u32);
            scenario();
        });
        if let Err(panic) = played.join() {
            std::panic::resume_unwind(panic);
        }
    });
}

#[allow(unsafe_code)]
fn filter(call: u32, errno: u32) {
    let step = |code: u32, jf: u8, k: u32| libc::sock_filter { code: code as u16, jt: 0, jf, k };
    // Build a seccomp filter that loads the system call number (the first word of its input) and
    // fails `call` with `errno`.
    let mut steps = [
        step(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0),
        step(libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K, 1, call),
        step(libc::BPF_RET | libc::BPF_K, 0, libc::SECCOMP_RET_ERRNO | errno),
        step(libc::BPF_RET | libc::BPF_K, 0, libc::SECCOMP_RET_ALLOW),
    ];
    let program = libc::sock_fprog { len: steps.len() as u16, filter: steps.as_mut_ptr() };
    // SAFETY: both `prctl` calls only restrict this thread's privileges. The second reads
    // `program`, which outlives the call.
    let done = unsafe {
        libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
            && libc::prctl(libc::PR_SET_SECCOMP, libc::SECCOMP_MODE_FILTER, &raw const program) == 0
    };
    assert!(done, "no filter: {}", std::io::Error::last_os_error());
}
