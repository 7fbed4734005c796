//! Starts a process without an administrator's rights, which dies with this one.
//!
//! `pg_ctl start` drops those rights too, but it passes the settings through `cmd.exe`, hides the
//! exit status, and lets the server keep our standard streams open.

#![expect(unsafe_code, reason = "the standard library cannot start a process with another token")]

use super::{check, security, wide};
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::iter::{once, repeat_n};
use std::marker::PhantomData;
use std::os::windows::ffi::OsStrExt as _;
use std::os::windows::io::{AsRawHandle as _, FromRawHandle as _, HandleOrNull, OwnedHandle};
use std::os::windows::process::ExitStatusExt as _;
use std::process::{Command, ExitStatus};
use std::ptr::{null, null_mut};
use windows_sys::Win32::Foundation::{
    HANDLE, HANDLE_FLAG_INHERIT, SetHandleInformation, WAIT_OBJECT_0,
};
use windows_sys::Win32::System::JobObjects::{
    CreateJobObjectW, JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE, JOBOBJECT_EXTENDED_LIMIT_INFORMATION,
    JobObjectExtendedLimitInformation, SetInformationJobObject, TerminateJobObject,
};
use windows_sys::Win32::System::Threading::{
    CREATE_NO_WINDOW, CREATE_UNICODE_ENVIRONMENT, CreateProcessAsUserW,
    DeleteProcThreadAttributeList, EXTENDED_STARTUPINFO_PRESENT, GetExitCodeProcess,
    InitializeProcThreadAttributeList, LPPROC_THREAD_ATTRIBUTE_LIST,
    PROC_THREAD_ATTRIBUTE_HANDLE_LIST, PROC_THREAD_ATTRIBUTE_JOB_LIST, PROCESS_INFORMATION,
    STARTF_USESTDHANDLES, STARTUPINFOEXW, STARTUPINFOW, UpdateProcThreadAttribute,
    WaitForSingleObject,
};

/// A process and its descendants, which are killed when this value is dropped.
#[derive(Debug)]
pub(super) struct RestrictedChild {
    job: OwnedHandle,
    process: OwnedHandle,
    pid: u32,
}

impl RestrictedChild {
    /// Runs the program of `command` with its arguments, variables and directory. The process gets
    /// a hidden console of its own, which Ctrl-C in ours does not reach.
    pub(super) fn spawn(command: &Command, output: File) -> io::Result<Self> {
        let input = File::open("NUL")?;
        let streams = [input.as_raw_handle(), output.as_raw_handle()];
        for stream in streams {
            // SAFETY: The file is open.
            check(unsafe {
                SetHandleInformation(stream, HANDLE_FLAG_INHERIT, HANDLE_FLAG_INHERIT)
            })?;
        }

        // The process is created inside the job, so at no moment could it outlive us.
        let job = create_job()?;
        let jobs = [job.as_raw_handle()];
        let mut attributes = Attributes::new(&[
            (PROC_THREAD_ATTRIBUTE_HANDLE_LIST, &streams),
            (PROC_THREAD_ATTRIBUTE_JOB_LIST, &jobs),
        ])?;
        let startup = STARTUPINFOEXW {
            StartupInfo: STARTUPINFOW {
                cb: size_of::<STARTUPINFOEXW>() as u32,
                dwFlags: STARTF_USESTDHANDLES,
                hStdInput: input.as_raw_handle(),
                hStdOutput: output.as_raw_handle(),
                hStdError: output.as_raw_handle(),
                ..Default::default()
            },
            lpAttributeList: attributes.as_mut_ptr(),
        };

        let token = security::restricted_token()?;
        let directory = command.get_current_dir().map(wide);
        let mut created = PROCESS_INFORMATION::default();
        // SAFETY: The strings end with zeros. They, the handles and the attributes live until the
        // call returns. The two new handles are ours.
        let process = unsafe {
            check(CreateProcessAsUserW(
                token.as_raw_handle(),
                wide(command.get_program()).as_ptr(),
                command_line(command)?.as_mut_ptr(),
                null(),
                null(),
                true.into(),
                CREATE_NO_WINDOW | CREATE_UNICODE_ENVIRONMENT | EXTENDED_STARTUPINFO_PRESENT,
                environment(command).as_ptr().cast(),
                directory.as_ref().map_or(null(), Vec::as_ptr),
                (&raw const startup).cast(),
                &mut created,
            ))?;
            drop(OwnedHandle::from_raw_handle(created.hThread));
            OwnedHandle::from_raw_handle(created.hProcess)
        };
        Ok(Self { job, process, pid: created.dwProcessId })
    }

    pub(super) fn pid(&self) -> u32 {
        self.pid
    }

    /// Returns the exit status, or `None` while the process runs.
    pub(super) fn ended(&self) -> Option<ExitStatus> {
        let process = self.process.as_raw_handle();
        let mut code = 0;
        // SAFETY: The handle is open.
        let ended = unsafe {
            WaitForSingleObject(process, 0) == WAIT_OBJECT_0
                && GetExitCodeProcess(process, &mut code) != 0
        };
        ended.then(|| ExitStatus::from_raw(code))
    }

    /// Kills the process and its descendants.
    pub(super) fn kill(&self) {
        // SAFETY: The handle is open.
        unsafe { TerminateJobObject(self.job.as_raw_handle(), 1) };
    }
}

/// Creates a job object whose processes are killed when its handle closes.
fn create_job() -> io::Result<OwnedHandle> {
    // SAFETY: Both arguments are optional, and the result is null or a handle that is ours.
    let job = unsafe { HandleOrNull::from_raw_handle(CreateJobObjectW(null(), null())) };
    let job = OwnedHandle::try_from(job).map_err(|_| io::Error::last_os_error())?;

    let mut limits = JOBOBJECT_EXTENDED_LIMIT_INFORMATION::default();
    limits.BasicLimitInformation.LimitFlags = JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE;
    // SAFETY: `limits` has the type of this class of information, and the stated size.
    check(unsafe {
        SetInformationJobObject(
            job.as_raw_handle(),
            JobObjectExtendedLimitInformation,
            (&raw const limits).cast(),
            size_of_val(&limits) as u32,
        )
    })?;
    Ok(job)
}

/// The attributes of a new process, which point to lists of handles.
struct Attributes<'a>(Vec<usize>, PhantomData<&'a [HANDLE]>);

impl<'a> Attributes<'a> {
    fn new(entries: &[(u32, &'a [HANDLE])]) -> io::Result<Self> {
        let count = entries.len() as u32;
        let mut size = 0;
        // SAFETY: Without a buffer, the call only reports the size that it needs.
        unsafe { InitializeProcThreadAttributeList(null_mut(), count, 0, &mut size) };

        let mut buffer = vec![0_usize; size.div_ceil(size_of::<usize>())];
        // SAFETY: The buffer is aligned and has that size.
        check(unsafe {
            InitializeProcThreadAttributeList(buffer.as_mut_ptr().cast(), count, 0, &mut size)
        })?;

        let mut attributes = Self(buffer, PhantomData);
        for &(name, handles) in entries {
            // SAFETY: The list is initialized, and `handles` outlives it.
            check(unsafe {
                UpdateProcThreadAttribute(
                    attributes.as_mut_ptr(),
                    0,
                    name as usize,
                    handles.as_ptr().cast(),
                    size_of_val(handles),
                    null_mut(),
                    null(),
                )
            })?;
        }
        Ok(attributes)
    }

    fn as_mut_ptr(&mut self) -> LPPROC_THREAD_ATTRIBUTE_LIST {
        self.0.as_mut_ptr().cast()
    }
}

impl Drop for Attributes<'_> {
    fn drop(&mut self) {
        // SAFETY: The list is initialized, and is not used again.
        unsafe { DeleteProcThreadAttributeList(self.as_mut_ptr()) };
    }
}

/// Joins the program and its arguments so that the C runtime splits them into the same words.
fn command_line(command: &Command) -> io::Result<Vec<u16>> {
    let words: Vec<_> = once(command.get_program()).chain(command.get_args()).map(quote).collect();
    let mut line = words.join(&u16::from(b' '));
    if line.contains(&0) {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "an argument has a zero byte"));
    }
    line.push(0);
    Ok(line)
}

/// Puts `word` in quotation marks. Backslashes are special only before a quotation mark.
fn quote(word: &OsStr) -> Vec<u16> {
    const QUOTE: u16 = b'"' as u16;
    const BACKSLASH: u16 = b'\\' as u16;

    let mut quoted = vec![QUOTE];
    let mut backslashes = 0;
    for unit in word.encode_wide() {
        if unit == QUOTE {
            quoted.extend(repeat_n(BACKSLASH, backslashes + 1));
        }
        backslashes = if unit == BACKSLASH { backslashes + 1 } else { 0 };
        quoted.push(unit);
    }
    quoted.extend(repeat_n(BACKSLASH, backslashes).chain([QUOTE]));
    quoted
}

/// Returns our variables with the changes of `command`, as a sorted block. Names have no case.
fn environment(command: &Command) -> Vec<u16> {
    let ours: Vec<_> = std::env::vars_os().collect();
    let ours = ours.iter().map(|(name, value)| (name.as_os_str(), Some(value.as_os_str())));

    let mut entries = BTreeMap::new();
    for (name, value) in ours.chain(command.get_envs()) {
        let entry = value.map(|value| [name, value].join(OsStr::new("=")));
        entries.insert(name.to_ascii_uppercase(), entry);
    }
    entries.into_values().flatten().flat_map(wide).chain([0]).collect()
}
