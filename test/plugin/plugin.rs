//! A retention policy in Rust, without the C header: it declares the layout of ABI 1 by itself.
//! It deletes the whole segments that the group named by the argument has consumed.
//!
//!     rustc --edition 2024 --crate-type cdylib -C panic=abort plugin.rs -o rusty.so
use std::ffi::{c_char, c_void};
use std::ptr::null;
use std::slice;

const OK: i32 = 0;
const REFUSED: i32 = 3;

#[repr(C)]
struct Call {
    size: u32,
    remaining_ms: unsafe extern "C" fn(*const Call) -> i64,
    fail: unsafe extern "C" fn(*mut Call, i32, *const c_char) -> i32,
}

#[repr(C)]
struct Segment {
    base_offset: i64,
    end_offset: i64,
    bytes: u64,
    max_timestamp_ms: i64,
}

#[repr(C)]
struct GroupOffset {
    group: *const c_char,
    offset: i64,
}

#[repr(C)]
struct Partition {
    size: u32,
    partition: i32,
    topic: *const c_char,
    argument: *const c_char,
    now_ms: i64,
    start_offset: i64,
    end_offset: i64,
    segments: *const Segment,
    segment_count: usize,
    groups: *const GroupOffset,
    group_count: usize,
}

#[repr(C)]
struct Retention {
    size: u32,
    delete_before: i64,
    keep_from: i64,
}

type AddName = unsafe extern "C" fn(*mut c_void, *const c_char);

#[repr(C)]
struct Policy {
    size: u32,
    name: *const c_char,
    groups: unsafe extern "C" fn(*mut c_void, *mut Call, *const c_char, *const c_char, AddName, *mut c_void) -> i32,
    decide: unsafe extern "C" fn(*mut c_void, *mut Call, &Partition, &mut Retention) -> i32,
}
unsafe impl Sync for Policy {}

#[repr(C)]
pub struct Plugin {
    size: u32,
    name: *const c_char,
    version: *const c_char,
    description: *const c_char,
    settings: *const c_void,
    open: *const c_void,
    close: *const c_void,
    segment_store: *const c_void,
    retention_policy: &'static Policy,
    authenticator: *const c_void,
}
unsafe impl Sync for Plugin {}

unsafe extern "C" fn groups(
    _: *mut c_void, call: *mut Call, _: *const c_char, argument: *const c_char, add: AddName, context: *mut c_void,
) -> i32 {
    unsafe {
        if *argument == 0 || ((*call).remaining_ms)(call) == 0 {
            return ((*call).fail)(call, REFUSED, c"name a group, as in rusty:GROUP".as_ptr());
        }
        add(context, argument);
    }
    OK
}

unsafe extern "C" fn decide(_: *mut c_void, _: *mut Call, partition: &Partition, retention: &mut Retention) -> i32 {
    if partition.group_count == 1 && partition.segment_count > 0 {
        let committed = unsafe { (*partition.groups).offset };
        let ends = unsafe { slice::from_raw_parts(partition.segments, partition.segment_count) }.iter().map(|s| s.end_offset);
        retention.delete_before = ends.filter(|end| *end <= committed).max().unwrap_or(-1);
    }
    OK
}

static POLICY: Policy = Policy { size: size_of::<Policy>() as u32, name: c"rusty".as_ptr(), groups, decide };

static PLUGIN: Plugin = Plugin {
    size: size_of::<Plugin>() as u32,
    name: c"rusty".as_ptr(),
    version: c"1.0".as_ptr(),
    description: c"Deletes the segments that a group has consumed".as_ptr(),
    settings: null(),
    open: null(),
    close: null(),
    segment_store: null(),
    retention_policy: &POLICY,
    authenticator: null(),
};

#[unsafe(no_mangle)]
pub extern "C" fn mq_plugin_entry() -> &'static Plugin {
    &PLUGIN
}

/// mq_abi_note: the sizes of the name and the value, the type, "mq", and the ABI number.
#[used]
#[unsafe(link_section = ".note.mq.plugin")]
static NOTE: [u32; 5] = [3, 4, 1, u32::from_ne_bytes(*b"mq\0\0"), 1];
