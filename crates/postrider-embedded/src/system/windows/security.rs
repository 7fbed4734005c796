//! Access tokens, and the owners and permissions of files.

#![expect(unsafe_code, reason = "the standard library has no tokens or access control lists")]

use super::{check, wide};
use std::io;
use std::os::windows::io::{AsRawHandle as _, FromRawHandle as _, OwnedHandle};
use std::path::Path;
use std::ptr::{null, null_mut};
use windows_sys::Win32::Foundation::{
    ERROR_INVALID_FUNCTION, ERROR_NOT_SUPPORTED, ERROR_SUCCESS, GENERIC_ALL, LocalFree,
};
use windows_sys::Win32::Security::Authorization::{
    GetNamedSecurityInfoW, SE_FILE_OBJECT, SetNamedSecurityInfoW,
};
use windows_sys::Win32::Security::{
    ACL, ACL_REVISION, AddAccessAllowedAceEx, CopySid, CreateRestrictedToken, CreateWellKnownSid,
    DACL_SECURITY_INFORMATION, DISABLE_MAX_PRIVILEGE, GetTokenInformation, ImpersonateLoggedOnUser,
    InitializeAcl, NO_INHERITANCE, OWNER_SECURITY_INFORMATION, PROTECTED_DACL_SECURITY_INFORMATION,
    PSID, SECURITY_MAX_SID_SIZE, SID_AND_ATTRIBUTES, SUB_CONTAINERS_AND_OBJECTS_INHERIT,
    SetTokenInformation, TOKEN_ALL_ACCESS, TOKEN_DEFAULT_DACL, TOKEN_USER, TokenDefaultDacl,
    TokenUser, WELL_KNOWN_SID_TYPE, WinBuiltinAdministratorsSid, WinBuiltinPowerUsersSid,
    WinLocalSystemSid,
};
use windows_sys::Win32::Storage::FileSystem::FILE_ALL_ACCESS;
use windows_sys::Win32::System::Threading::{GetCurrentProcess, OpenProcessToken};

/// Returns this process's token without its privileges and the two groups that PostgreSQL refuses.
pub(super) fn restricted_token() -> io::Result<OwnedHandle> {
    let ours = own_token()?;
    let groups = [Sid::known(WinBuiltinAdministratorsSid)?, Sid::known(WinBuiltinPowerUsersSid)?];
    let disabled =
        groups.each_ref().map(|group| SID_AND_ATTRIBUTES { Sid: group.as_ptr(), Attributes: 0 });

    let mut token = null_mut();
    // SAFETY: `disabled` has the stated length and points into `groups`. The new handle is ours.
    let token = unsafe {
        check(CreateRestrictedToken(
            ours.as_raw_handle(),
            DISABLE_MAX_PRIVILEGE,
            disabled.len() as u32,
            disabled.as_ptr(),
            0,
            null(),
            0,
            null(),
            &mut token,
        ))?;
        OwnedHandle::from_raw_handle(token)
    };

    // An administrator's new objects admit the group and not the user, so the server would be
    // locked out of its own pipes and child processes.
    let mut list = AccessList::private(GENERIC_ALL, NO_INHERITANCE)?;
    let default = TOKEN_DEFAULT_DACL { DefaultDacl: list.as_mut_ptr() };
    let size = size_of_val(&default) as u32;
    // SAFETY: `default` has the type of this class of information. Windows copies the list.
    check(unsafe {
        SetTokenInformation(
            token.as_raw_handle(),
            TokenDefaultDacl,
            (&raw const default).cast(),
            size,
        )
    })?;
    Ok(token)
}

/// Returns whether a process with the [`restricted_token`] may read `file`.
pub(super) fn is_readable_when_restricted(file: &Path) -> bool {
    let open = || {
        let token = restricted_token()?;
        // SAFETY: The token is open. The impersonation ends with this thread.
        check(unsafe { ImpersonateLoggedOnUser(token.as_raw_handle()) })?;
        std::fs::File::open(file)
    };
    std::thread::scope(|scope| matches!(scope.spawn(open).join(), Ok(Ok(_))))
}

/// Admits only this user, the administrators and the system to `path` and everything in it, if its
/// file system has permissions.
pub(super) fn make_private(path: &Path) -> io::Result<()> {
    let inheritance =
        if path.is_dir() { SUB_CONTAINERS_AND_OBJECTS_INHERIT } else { NO_INHERITANCE };
    let mut list = AccessList::private(FILE_ALL_ACCESS, inheritance)?;
    let parts = DACL_SECURITY_INFORMATION | PROTECTED_DACL_SECURITY_INFORMATION;

    // SAFETY: The path ends with a zero, the list is valid, and the null parts are not selected.
    let code = unsafe {
        SetNamedSecurityInfoW(
            wide(path).as_ptr(),
            SE_FILE_OBJECT,
            parts,
            null_mut(),
            null_mut(),
            list.as_mut_ptr(),
            null(),
        )
    };
    match code {
        ERROR_SUCCESS | ERROR_NOT_SUPPORTED | ERROR_INVALID_FUNCTION => Ok(()),
        _ => Err(io::Error::from_raw_os_error(code.cast_signed())),
    }
}

/// Returns whether `path` belongs to this user, the administrators, the system, or the owner of
/// `program`.
pub(crate) fn is_trusted(path: &Path, program: &Path) -> bool {
    let owner = Sid::owner(path);
    let is_ours = |owner| Sid::trusted().is_ok_and(|trusted| trusted.contains(&owner));
    path.exists() && (owner == Sid::owner(program) || owner.is_some_and(is_ours))
}

fn own_token() -> io::Result<OwnedHandle> {
    let mut token = null_mut();
    // SAFETY: The handle of the current process is always valid. The new handle is ours.
    unsafe {
        check(OpenProcessToken(GetCurrentProcess(), TOKEN_ALL_ACCESS, &mut token))?;
        Ok(OwnedHandle::from_raw_handle(token))
    }
}

/// The security identifier of a user or a group, padded with zeros.
#[derive(Default, PartialEq)]
struct Sid([u32; SECURITY_MAX_SID_SIZE as usize / 4]);

impl Sid {
    fn trusted() -> io::Result<[Self; 3]> {
        Ok([
            Self::user()?,
            Self::known(WinBuiltinAdministratorsSid)?,
            Self::known(WinLocalSystemSid)?,
        ])
    }

    fn known(kind: WELL_KNOWN_SID_TYPE) -> io::Result<Self> {
        let mut sid = Self::default();
        let mut size = SECURITY_MAX_SID_SIZE;
        // SAFETY: The buffer has the stated size.
        check(unsafe {
            CreateWellKnownSid(kind, null_mut(), sid.0.as_mut_ptr().cast(), &mut size)
        })?;
        Ok(sid)
    }

    fn user() -> io::Result<Self> {
        let token = own_token()?;
        // The elements after the first are room for the identifier that the first points to.
        let mut buffer = [TOKEN_USER::default(); 16];
        let mut size = size_of_val(&buffer) as u32;
        // SAFETY: The buffer has the stated size, and after the call holds a valid identifier.
        unsafe {
            check(GetTokenInformation(
                token.as_raw_handle(),
                TokenUser,
                buffer.as_mut_ptr().cast(),
                size,
                &mut size,
            ))?;
            Self::copy(buffer[0].User.Sid)
        }
    }

    fn owner(path: &Path) -> Option<Self> {
        let mut owner = null_mut();
        let mut descriptor = null_mut();
        // SAFETY: The path ends with a zero. `owner` points into `descriptor`, which is null or
        // ours to free, and is copied first.
        unsafe {
            let code = GetNamedSecurityInfoW(
                wide(path).as_ptr(),
                SE_FILE_OBJECT,
                OWNER_SECURITY_INFORMATION,
                &mut owner,
                null_mut(),
                null_mut(),
                null_mut(),
                &mut descriptor,
            );
            let copy = (code == ERROR_SUCCESS && !owner.is_null()).then(|| Self::copy(owner));
            LocalFree(descriptor);
            copy?.ok()
        }
    }

    /// # Safety
    ///
    /// `source` must point to a valid security identifier.
    unsafe fn copy(source: PSID) -> io::Result<Self> {
        let mut sid = Self::default();
        // SAFETY: The buffer has the stated size, and the caller vouches for `source`.
        check(unsafe { CopySid(SECURITY_MAX_SID_SIZE, sid.0.as_mut_ptr().cast(), source) })?;
        Ok(sid)
    }

    /// Returns a pointer that is only for reading.
    fn as_ptr(&self) -> PSID {
        self.0.as_ptr().cast_mut().cast()
    }
}

/// An access control list with room for three entries of any size.
struct AccessList([u32; 64]);

impl AccessList {
    /// Grants `rights` to this user, the administrators and the system.
    fn private(rights: u32, inheritance: u32) -> io::Result<Self> {
        let mut list = Self([0; _]);
        // SAFETY: The buffer is aligned and has the stated size.
        check(unsafe { InitializeAcl(list.as_mut_ptr(), size_of::<Self>() as u32, ACL_REVISION) })?;

        for sid in Sid::trusted()? {
            // SAFETY: The list knows its size, and the identifier is valid.
            check(unsafe {
                AddAccessAllowedAceEx(
                    list.as_mut_ptr(),
                    ACL_REVISION,
                    inheritance,
                    rights,
                    sid.as_ptr(),
                )
            })?;
        }
        Ok(list)
    }

    fn as_mut_ptr(&mut self) -> *mut ACL {
        self.0.as_mut_ptr().cast()
    }
}
