//! SHA-1 with collision detection, and zlib streams. `include/quorate_codecs.h` is the contract.

use std::mem::MaybeUninit;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::slice;

use sha1dc::Hasher;
use zlib_rs::{Inflate, InflateFlush, Status};

const WINDOW_BITS: u8 = 15;

unsafe fn borrow<'a>(bytes: *const u8, size: usize) -> &'a [u8] {
    if size == 0 {
        return &[];
    }
    unsafe { slice::from_raw_parts(bytes, size) }
}

#[unsafe(no_mangle)]
pub extern "C" fn qc_sha1_new() -> Box<Hasher> {
    Box::new(Hasher::new())
}

#[unsafe(no_mangle)]
pub extern "C" fn qc_sha1_free(_hasher: Box<Hasher>) {}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qc_sha1_update(hasher: &mut Hasher, bytes: *const u8, size: usize) {
    hasher.update(unsafe { borrow(bytes, size) });
}

#[unsafe(no_mangle)]
pub extern "C" fn qc_sha1_finish(hasher: &mut Hasher, digest: &mut MaybeUninit<[u8; 20]>) -> bool {
    hasher.finalize_reset().map(|found| digest.write(found.to_bytes())).is_ok()
}

#[repr(C)]
pub struct Inflated {
    consumed: usize,
    written: usize,
    has_ended: bool,
    is_invalid: bool,
}

#[unsafe(no_mangle)]
pub extern "C" fn qc_inflater_new() -> Box<Inflate> {
    Box::new(Inflate::new(true, WINDOW_BITS))
}

#[unsafe(no_mangle)]
pub extern "C" fn qc_inflater_free(_inflater: Box<Inflate>) {}

#[unsafe(no_mangle)]
pub extern "C" fn qc_inflater_reset(inflater: &mut Inflate) {
    inflater.reset(true);
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn qc_inflate(
    inflater: &mut Inflate,
    input: *const u8,
    input_size: usize,
    output: *mut MaybeUninit<u8>,
    output_size: usize,
) -> Inflated {
    let input = unsafe { borrow(input, input_size) };
    let output = match output_size {
        0 => &mut [],
        _ => unsafe { slice::from_raw_parts_mut(output, output_size) },
    };
    let before = (inflater.total_in(), inflater.total_out());
    // A panic refuses the stream, which a client has sent, instead of ending the process.
    let status = catch_unwind(AssertUnwindSafe(|| {
        inflater.decompress_uninit(input, output, InflateFlush::NoFlush)
    }));
    Inflated {
        consumed: (inflater.total_in() - before.0) as usize,
        written: (inflater.total_out() - before.1) as usize,
        has_ended: matches!(status, Ok(Ok(Status::StreamEnd))),
        is_invalid: !matches!(status, Ok(Ok(_))),
    }
}
