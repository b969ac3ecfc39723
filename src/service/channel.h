// Source and Channel: what pushes and fetches need of the protocol that carries them.
//
// Both belong to the strand of the coroutine that serves the request.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "base/result.h"
#include "net/asio.h"
#include "net/client.h"

namespace quorate::service {

// The bytes that the client sends.
class Source {
 public:
  virtual ~Source() = default;

  // Returns the next bytes, valid until the next call. Returns an empty view at the end, and in
  // every call after it. kCancelled: the client left or was too slow.
  virtual Awaitable<Result<std::string_view>> Read() = 0;
  // The rest is not needed. Ends a Read() that waits in another coroutine.
  virtual void StopReading() = 0;

  // While the returned object exists, `on_gone` is called once if the client leaves. REQUIRES:
  // Read() has reached the end.
  [[nodiscard]] virtual std::unique_ptr<net::GoneWatch> WatchGone(
      std::function<void()> on_gone) = 0;
  // Lets the server cut the client off when another request needs its child process.
  virtual net::Client& client() = 0;
};

// A source, and the way back to the client. Writes fail with kCancelled after the client left.
class Channel : public Source {
 public:
  // Sends a piece of the answer at once.
  virtual Awaitable<Status> Write(std::string_view piece) = 0;
  // Sends the last piece, which may be the only one or empty. Without this call the client sees that
  // the answer is incomplete.
  virtual Awaitable<Status> Finish(std::string_view piece) = 0;
  // Whether Write() or Finish() was called.
  virtual bool started() const = 0;
};

// Marks an error of the request itself: it is malformed, too long or broken off. A protocol reports
// that otherwise than the same code for a fault or a limit of the server.
Error RequestFault(Error error);
bool IsRequestFault(const Error& error);

Error ClientGone();

}  // namespace quorate::service
