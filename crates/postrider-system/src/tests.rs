//! The behaviour that all systems share.

use std::fs::{self, File, TryLockError};
use std::io::{ErrorKind, Write as _};
use std::process::Stdio;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdout};

use crate::*;

/// A shell with a child that prints `ready`, and then repeats one line of its input.
const NESTED: &str = if cfg!(windows) {
    r#"cmd /D /V:ON /C "echo ready&set /p line=&echo !line!""#
} else {
    "sh -c 'echo ready; read line; echo $line'; true"
};

type Output = Lines<BufReader<ChildStdout>>;

async fn next_line(output: &mut Output) -> Option<String> {
    let line = tokio::time::timeout(Duration::from_secs(60), output.next_line()).await;
    line.expect("a line, or the end of the output").unwrap()
}

async fn start_nested() -> (Child, ProcessTree, Output) {
    let spawned = ProcessTree::spawn_guarded(NESTED, |command| {
        command.stdout(Stdio::piped());
    });
    let (mut child, tree) = spawned.await.unwrap();

    let mut output = BufReader::new(child.stdout.take().unwrap()).lines();
    assert_eq!(next_line(&mut output).await.unwrap(), "ready");
    (child, tree, output)
}

#[tokio::test]
async fn dropping_a_tree_kills_the_children_of_its_shell() {
    let (_child, tree, mut output) = start_nested().await;
    drop(tree);
    assert_eq!(next_line(&mut output).await, None);
}

#[tokio::test]
async fn a_process_runs_until_it_has_exited() {
    let (mut child, tree, _output) = start_nested().await;
    let id = child.id().unwrap();
    assert!(is_running(id));

    drop(tree);
    child.wait().await.unwrap();
    assert_eq!([id, 0, u32::MAX].map(is_running), [false; 3]);
}

#[tokio::test]
async fn a_released_tree_runs_on_and_gets_its_whole_input() {
    let (mut child, tree, mut output) = start_nested().await;
    tree.release();

    child.stdin.as_mut().unwrap().write_all(b"hello\n").await.unwrap();
    assert_eq!(next_line(&mut output).await.unwrap(), "hello");
}

#[test]
fn a_locked_private_file_can_be_renamed_and_read_but_not_locked_or_created_again() {
    let directory = std::env::temp_dir().join(format!("postrider système {}", std::process::id()));
    let _ = fs::remove_dir_all(&directory);
    create_private_directory(&directory).unwrap();
    check_private(&directory).unwrap();

    let path = directory.join("final");
    let mut file = create_private_file(&directory.join("draft")).unwrap();
    lock_readable(&file).unwrap();
    file.write_all(b"secret").unwrap();
    fs::rename(directory.join("draft"), &path).unwrap();

    check_private(&path).unwrap();
    assert_eq!(fs::read_to_string(&path).unwrap(), "secret");
    let locked = File::open(&path).unwrap().try_lock_shared();
    assert!(matches!(locked, Err(TryLockError::WouldBlock)), "{locked:?}");
    assert_eq!(create_private_file(&path).unwrap_err().kind(), ErrorKind::AlreadyExists);

    drop(file);
    fs::remove_dir_all(&directory).unwrap();
}

#[test]
fn values_of_variables_are_quoted_for_the_users_shell() {
    let expected = if cfg!(windows) {
        "$env:A = '::1'; $env:B = 'Ann''s key'"
    } else {
        r"export A=::1 B='Ann'\''s key'"
    };
    assert_eq!(set_variables_command(&[("A", "::1"), ("B", "Ann's key")]), expected);
}

#[test]
fn only_scripts_that_the_shell_would_misread_are_refused() {
    assert_eq!(check_script("echo %ID% SUBJECT\n", &["SUBJECT"]), Ok(()));

    for script in ["first\nsecond", r#"echo "%subject%""#, "echo %SUBJECT:~0,9%"] {
        assert_eq!(check_script(script, &["SUBJECT"]).is_err(), cfg!(windows), "{script}");
    }
}
