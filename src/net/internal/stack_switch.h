// StackSwitch tells the sanitizers when a thread changes its stack. Without them it does nothing.
#pragma once

#include <cstddef>

#if defined(__has_feature)
#define QUORATE_HAS_FEATURE(name) __has_feature(name)
#else
#define QUORATE_HAS_FEATURE(name) 0
#endif

#if defined(__SANITIZE_ADDRESS__) || QUORATE_HAS_FEATURE(address_sanitizer)
#define QUORATE_ADDRESS_SANITIZER
#include <sanitizer/asan_interface.h>
#elif defined(__SANITIZE_THREAD__) || QUORATE_HAS_FEATURE(thread_sanitizer)
#define QUORATE_THREAD_SANITIZER
#include <sanitizer/tsan_interface.h>
#endif

namespace quorate::net::internal {

// Entering and leaving are seen from the inner stack, which ends at `top`.
#if defined(QUORATE_ADDRESS_SANITIZER)
class StackSwitch {
 public:
  StackSwitch(void* top, std::size_t size) : bottom_(static_cast<char*>(top) - size), size_(size) {
    __asan_unpoison_memory_region(bottom_, size_);  // Its last user may have left frames behind.
  }

  void BeforeEntering() { __sanitizer_start_switch_fiber(&outer_frames_, bottom_, size_); }
  void AfterEntering() {
    __sanitizer_finish_switch_fiber(inner_frames_, &outer_bottom_, &outer_size_);
  }
  void BeforeLeaving(bool for_good) {
    __sanitizer_start_switch_fiber(for_good ? nullptr : &inner_frames_, outer_bottom_, outer_size_);
  }
  void AfterLeaving() { __sanitizer_finish_switch_fiber(outer_frames_, nullptr, nullptr); }

 private:
  char* const bottom_;
  const std::size_t size_;
  void* inner_frames_ = nullptr;
  void* outer_frames_ = nullptr;
  const void* outer_bottom_ = nullptr;
  std::size_t outer_size_ = 0;
};
#elif defined(QUORATE_THREAD_SANITIZER)
// The outer side makes both switches, so that each function ends on the fiber on which it began.
class StackSwitch {
 public:
  StackSwitch(void* /*top*/, std::size_t /*size*/) {}
  ~StackSwitch() { __tsan_destroy_fiber(inner_); }

  __attribute__((always_inline)) void BeforeEntering() {
    outer_ = __tsan_get_current_fiber();
    __tsan_switch_to_fiber(inner_, 0);
  }
  void AfterEntering() {}
  void BeforeLeaving(bool /*for_good*/) {}
  __attribute__((always_inline)) void AfterLeaving() { __tsan_switch_to_fiber(outer_, 0); }

 private:
  void* const inner_ = __tsan_create_fiber(0);
  void* outer_ = nullptr;
};
#else
class StackSwitch {
 public:
  StackSwitch(void* /*top*/, std::size_t /*size*/) {}

  void BeforeEntering() {}
  void AfterEntering() {}
  void BeforeLeaving(bool /*for_good*/) {}
  void AfterLeaving() {}
};
#endif

}  // namespace quorate::net::internal
