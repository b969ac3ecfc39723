// The commands `quorate mirror ...`, without a transport. Each authorizes its caller, and blocks.
#pragma once

#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "access/mirrors.h"
#include "base/result.h"
#include "mirror/definition.h"
#include "mirror/status.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::mirror {

struct Description {
  std::string repository;
  access::Mirror mirror;  // Without its credential.
  RunStatus status{};
  bool is_running = false;
};

// The repository that a command is about, and its caller.
struct Subject {
  const service::Services& services;
  const service::RequestContext& context;
  cluster::Repository& repository;
};

// Fails like Define() and CheckFitsWith(). The result has a warning if the
// configuration does not allow the host yet.
Result<Description> AddMirror(const Subject& subject, const NewMirror& wanted);
// Also starts a run, unless the mirror is halted. kNotFound. Fails like Redefine(), and for a new URL like AddMirror().
Result<Description> SetMirror(const Subject& subject, const std::string& name,
                              const MirrorChange& change);
// kNotFound
Status RemoveMirror(const Subject& subject, const std::string& name);
// Ends a pause, has the repository's leader run the mirror, and waits for that. The status may be that of a failure.
// kConflict: the mirror is stopped, and `force` is false. kCancelled: the run continues.
Result<Description> SyncMirror(const Subject& subject, const std::string& name, bool force,
                               const std::stop_token& cancelled);

// Those of the repositories in `scope` that the caller administers, in the order of repositories. Needs no majority.
std::vector<Description> ListMirrors(const service::Services& services,
                                     const service::RequestContext& context,
                                     std::string_view scope);

}  // namespace quorate::mirror
