// Tells a fault of the disk from the other errors of a FileSystem, such as too many open files.
#pragma once

#include "base/result.h"

namespace quorate::env {

// The detail of a kInternal error: the device failed, or the file system found itself damaged.
class DeviceError final : public ErrorDetail {};

inline bool IsDeviceError(const Error& error) {
  return dynamic_cast<const DeviceError*>(error.detail()) != nullptr;
}

}  // namespace quorate::env
