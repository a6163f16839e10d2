//! Process state, read from `/proc`.

use std::fs;

use rustix::process::Pid;

pub(crate) fn pid(number: i32) -> Pid {
    Pid::from_raw(number).expect("a process id")
}

/// The fields of `/proc/PID/stat` after the name: the first is the state, the second the parent.
pub(crate) fn stat(process: i32) -> Option<Vec<String>> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    let (_, fields) = stat.rsplit_once(") ")?;
    Some(fields.split_whitespace().map(str::to_owned).collect())
}

/// The processor time that a process has spent, in ticks of 10 ms.
pub(crate) fn cpu_ticks(process: i32) -> u64 {
    let stat = stat(process).expect("a running process");
    [11, 12].map(|field| stat[field].parse::<u64>().expect("ticks")).iter().sum()
}

pub(crate) fn parent(process: i32) -> i32 {
    let stat = stat(process).expect("a running process");
    stat[1].parse().expect("a process id")
}

/// The process ID of the program, which is the shell's child or grandchild.
pub(crate) fn find_program(shell: i32) -> i32 {
    let name = |process| fs::read_to_string(format!("/proc/{process}/comm")).unwrap_or_default();
    fs::read_dir("/proc")
        .expect("a list of processes")
        .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
        .filter(|&process| name(process).trim() == "retryscope")
        .find(|&process| {
            let above = stat(process).map_or(0, |stat| stat[1].parse().unwrap_or(0));
            above == shell || stat(above).is_some_and(|stat| stat[1] == shell.to_string())
        })
        .expect("the program to run")
}

/// Whether the process has ended, and so has released its ports and file locks. An orphan may remain as a zombie.
pub(crate) fn is_gone(process: i32) -> bool {
    const THREAD_COUNT: usize = 17;
    // The state is that of the main thread alone. The other threads may end later, and keep the files open until then.
    stat(process).is_none_or(|stat| stat[0] == "Z" && stat[THREAD_COUNT] == "1")
}
