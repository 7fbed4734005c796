//! This process, its parent and its children.

use std::os::windows::io::{AsRawHandle as _, OwnedHandle};
use std::os::windows::process::CommandExt as _;
use std::process::{Command, ExitCode, ExitStatus};
use std::sync::Arc;
use std::{io, panic, thread};

use windows_sys::Win32::Foundation::{
    FILETIME, HANDLE_FLAG_INHERIT, SetHandleInformation, WAIT_OBJECT_0,
};
use windows_sys::Win32::System::Diagnostics::Debug::{
    GetErrorMode, SEM_FAILCRITICALERRORS, SetErrorMode,
};
use windows_sys::Win32::System::Diagnostics::ToolHelp::{
    CreateToolhelp32Snapshot, PROCESSENTRY32W, Process32FirstW, Process32NextW, TH32CS_SNAPPROCESS,
};
use windows_sys::Win32::System::Threading::{
    CREATE_NEW_PROCESS_GROUP, GetProcessTimes, OpenProcess, PROCESS_QUERY_LIMITED_INFORMATION,
    PROCESS_SYNCHRONIZE, PROCESS_TERMINATE, TerminateProcess, WaitForSingleObject,
};

use super::calls::{checked, owned};

/// The stack of a main thread on Unix. Windows gives one an eighth of that.
const MAIN_STACK_BYTES: usize = 8 * 1024 * 1024;
/// The exit code of a killed process, which a Unix shell reports for SIGKILL.
const KILLED: u32 = 137;

/// Runs a program's main function with the stack and the standard streams that it has on Unix.
///
/// # Panics
/// If `main` does, or if no thread can start.
pub fn run_main(main: impl FnOnce() -> ExitCode + Send) -> ExitCode {
    // Every child would inherit these streams beside its own, and keep them open after our exit.
    let streams =
        [io::stdin().as_raw_handle(), io::stdout().as_raw_handle(), io::stderr().as_raw_handle()];
    for stream in streams {
        // SAFETY: The call fails without harm for a stream that is absent.
        unsafe { SetHandleInformation(stream, HANDLE_FLAG_INHERIT, 0) };
    }

    thread::scope(|scope| {
        let builder = thread::Builder::new().name("main".to_owned()).stack_size(MAIN_STACK_BYTES);
        let running = builder.spawn_scoped(scope, main).expect("a thread can start");
        running.join().unwrap_or_else(|cause| panic::resume_unwind(cause))
    })
}

/// Makes a child that lacks a DLL exit, rather than wait for a click in a dialog.
pub fn suppress_error_dialogs() {
    // SAFETY: Both calls take and return only flags.
    unsafe { SetErrorMode(GetErrorMode() | SEM_FAILCRITICALERRORS) };
}

/// Gives a child its own process group, which ignores Ctrl-C, though not Ctrl-Break.
pub fn shield_from_ctrl_c(command: &mut Command) {
    command.creation_flags(CREATE_NEW_PROCESS_GROUP);
}

/// Ends a process at once, unless it has just ended.
pub fn kill(id: u32) {
    if let Ok(process) = open(id) {
        terminate(&process);
    }
}

/// Whether a process runs. One that this user may not watch does not count.
#[must_use]
pub fn is_running(id: u32) -> bool {
    open(id).is_ok_and(|process| !has_exited(&process))
}

/// Returns `None`: every process ends with an exit code.
#[must_use]
pub fn exit_signal(_: ExitStatus) -> Option<i32> {
    None
}

/// The process that started this one, unless it was gone or out of reach.
#[derive(Debug, Clone)]
pub struct Parent(Option<Arc<OwnedHandle>>);

impl Parent {
    /// Finds the parent. Call this early: an exit before it goes unnoticed.
    #[must_use]
    pub fn find() -> Self {
        Self(open_parent().ok().map(Arc::new))
    }

    /// Whether the parent has exited.
    #[must_use]
    pub fn has_exited(&self) -> bool {
        self.0.as_deref().is_some_and(has_exited)
    }

    /// Returns false: only Unix protects a container's first process from being killed.
    #[must_use]
    pub fn is_first_process(&self) -> bool {
        false
    }

    /// Ends the parent at once.
    pub fn kill(&self) {
        if let Some(parent) = &self.0 {
            terminate(parent);
        }
    }
}

fn open_parent() -> io::Result<OwnedHandle> {
    let parent = open(parent_id()?)?;

    // A process keeps the id of its dead parent, which a younger process may have by now.
    if started_at(&parent)? > started_at(&open(std::process::id())?)? {
        return Err(io::ErrorKind::NotFound.into());
    }
    Ok(parent)
}

fn parent_id() -> io::Result<u32> {
    let size = size_of::<PROCESSENTRY32W>() as u32;
    let mut entry = PROCESSENTRY32W { dwSize: size, ..Default::default() };

    // SAFETY: The snapshot is a new handle, and the entry states its size.
    unsafe {
        let snapshot = owned(CreateToolhelp32Snapshot(TH32CS_SNAPPROCESS, 0))?;
        checked(Process32FirstW(snapshot.as_raw_handle(), &raw mut entry))?;
        while entry.th32ProcessID != std::process::id() {
            checked(Process32NextW(snapshot.as_raw_handle(), &raw mut entry))?;
        }
    }
    Ok(entry.th32ParentProcessID)
}

fn open(id: u32) -> io::Result<OwnedHandle> {
    let rights = PROCESS_QUERY_LIMITED_INFORMATION | PROCESS_SYNCHRONIZE;
    // SAFETY: The call returns a new handle.
    let open_with = |rights| unsafe { owned(OpenProcess(rights, 0, id)) };

    // A process that we may not end can still be watched.
    open_with(rights | PROCESS_TERMINATE).or_else(|_| open_with(rights))
}

fn started_at(process: &OwnedHandle) -> io::Result<u64> {
    let [started, ended, kernel, user] = &mut [FILETIME::default(); 4];
    // SAFETY: The handle is open, and each time has a place.
    checked(unsafe { GetProcessTimes(process.as_raw_handle(), started, ended, kernel, user) })?;
    Ok(u64::from(started.dwHighDateTime) << 32 | u64::from(started.dwLowDateTime))
}

fn has_exited(process: &OwnedHandle) -> bool {
    // SAFETY: The handle is open.
    unsafe { WaitForSingleObject(process.as_raw_handle(), 0) == WAIT_OBJECT_0 }
}

fn terminate(process: &OwnedHandle) {
    // SAFETY: The handle is open.
    unsafe { TerminateProcess(process.as_raw_handle(), KILLED) };
}
