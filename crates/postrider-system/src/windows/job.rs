//! Job objects, which contain a process and all that it starts.

use std::io;
use std::os::windows::io::{AsRawHandle as _, OwnedHandle};
use std::ptr::null;

use windows_sys::Win32::System::JobObjects::{
    CreateJobObjectW, JOB_OBJECT_LIMIT, JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE,
    JOBOBJECT_EXTENDED_LIMIT_INFORMATION, JobObjectExtendedLimitInformation,
    SetInformationJobObject,
};

use super::calls::{checked, owned};

/// Creates a job whose processes are killed when its handle closes, however this process ends.
pub(super) fn create() -> io::Result<OwnedHandle> {
    // SAFETY: Both arguments are optional, and the call returns a new handle.
    let job = unsafe { owned(CreateJobObjectW(null(), null())) }?;
    limit(&job, JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE)?;
    Ok(job)
}

/// Closes a job and leaves its processes running.
pub(super) fn release(job: OwnedHandle) {
    let _ = limit(&job, 0);
}

fn limit(job: &OwnedHandle, flags: JOB_OBJECT_LIMIT) -> io::Result<()> {
    let mut limits = JOBOBJECT_EXTENDED_LIMIT_INFORMATION::default();
    limits.BasicLimitInformation.LimitFlags = flags;

    // SAFETY: The handle is open, and the class, the structure and the size agree.
    checked(unsafe {
        SetInformationJobObject(
            job.as_raw_handle(),
            JobObjectExtendedLimitInformation,
            (&raw const limits).cast(),
            size_of_val(&limits) as u32,
        )
    })
}
