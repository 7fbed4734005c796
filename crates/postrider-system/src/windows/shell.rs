//! Runs a user's script in `cmd`, in a job object that contains all that it starts.

use std::io;
use std::os::windows::io::{AsRawHandle as _, OwnedHandle};
use std::process::Stdio;

use tokio::process::{Child, Command};
use windows_sys::Win32::System::Diagnostics::ToolHelp::{
    CreateToolhelp32Snapshot, TH32CS_SNAPTHREAD, THREADENTRY32, Thread32First, Thread32Next,
};
use windows_sys::Win32::System::JobObjects::AssignProcessToJobObject;
use windows_sys::Win32::System::Threading::{
    CREATE_NEW_PROCESS_GROUP, CREATE_NO_WINDOW, CREATE_SUSPENDED, OpenThread, ResumeThread,
    THREAD_SUSPEND_RESUME,
};

use super::calls::{checked, owned};
use super::job;

/// Returns a command that runs `script` in the system's shell.
#[must_use]
pub fn shell(script: &str) -> Command {
    let mut shell = Command::new("cmd");
    // With /S, cmd removes the outer quotes and keeps the others.
    shell.args(["/D", "/S", "/C"]).raw_arg(format!("\"{script}\""));
    shell
}

/// Checks that the shell would run a script as it is written, whatever the values of the
/// untrusted variables.
///
/// # Errors
/// For several lines, and for such a variable, which `cmd` expands before it parses the line.
pub fn check_script(script: &str, untrusted: &[&str]) -> Result<(), String> {
    if script.trim_end().contains('\n') {
        return Err("cmd runs only the first line; join the lines with &&".to_owned());
    }

    let script = script.to_ascii_uppercase();
    match untrusted.iter().find(|name| script.contains(&format!("%{name}"))) {
        Some(name) => Err(format!(
            "cmd could run a part of %{name}% as a command; read the variable in your program"
        )),
        None => Ok(()),
    }
}

/// A child and its descendants, which are killed when this is dropped. Ctrl-C does not reach them.
#[derive(Debug)]
pub struct ProcessTree(OwnedHandle);

impl ProcessTree {
    /// Starts `command`.
    ///
    /// # Errors
    /// If the program cannot start.
    pub fn spawn(command: &mut Command) -> io::Result<(Child, Self)> {
        let tree = Self(job::create()?);

        // If this process has no console to share, the child would open a window.
        let window = if std::fs::File::open("CONIN$").is_ok() { 0 } else { CREATE_NO_WINDOW };
        // The child must be in the job before it starts children of its own.
        command.creation_flags(CREATE_NEW_PROCESS_GROUP | CREATE_SUSPENDED | window);
        let child = command.kill_on_drop(true).spawn()?;
        let (id, handle) = child.id().zip(child.raw_handle()).ok_or(io::ErrorKind::NotFound)?;
        // SAFETY: Both handles are open.
        checked(unsafe { AssignProcessToJobObject(tree.0.as_raw_handle(), handle) })?;

        resume(id)?;
        Ok((child, tree))
    }

    /// Starts a script that is also killed if this process dies. Its standard input is a pipe.
    ///
    /// # Errors
    /// If the shell cannot start.
    pub async fn spawn_guarded(
        script: &str,
        configure: impl FnOnce(&mut Command),
    ) -> io::Result<(Child, Self)> {
        let mut command = shell(script);
        configure(&mut command);
        Self::spawn(command.stdin(Stdio::piped()))
    }

    /// Leaves the remaining processes running. Call this once the child has exited.
    pub fn release(self) {
        job::release(self.0);
    }

    /// Does nothing: the exit of this process kills all guarded scripts.
    pub fn kill_guarded() {}
}

/// Resumes the first thread of a new process, whose handle the standard library keeps to itself.
fn resume(process_id: u32) -> io::Result<()> {
    let size = size_of::<THREADENTRY32>() as u32;
    let mut entry = THREADENTRY32 { dwSize: size, ..Default::default() };

    // SAFETY: The snapshot and the thread are new handles, and the entry states its size.
    unsafe {
        let snapshot = owned(CreateToolhelp32Snapshot(TH32CS_SNAPTHREAD, 0))?;
        checked(Thread32First(snapshot.as_raw_handle(), &raw mut entry))?;
        while entry.th32OwnerProcessID != process_id {
            checked(Thread32Next(snapshot.as_raw_handle(), &raw mut entry))?;
        }

        let thread = owned(OpenThread(THREAD_SUSPEND_RESUME, 0, entry.th32ThreadID))?;
        checked((ResumeThread(thread.as_raw_handle()) != u32::MAX).into())
    }
}
