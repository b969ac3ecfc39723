#include "access/mirrors.h"

#include <algorithm>

#include "proto/access.pb.h"

namespace quorate::access {

bool Mirror::Covers(std::string_view ref) const {
  const auto matches = [ref](std::string_view pattern) {
    const std::size_t star = pattern.find('*');
    if (star == std::string_view::npos) {
      return ref == pattern;
    }
    return ref.starts_with(pattern.substr(0, star)) &&
           ref.substr(star).ends_with(pattern.substr(star + 1));
  };
  return !ref.starts_with("refs/quorate/") && std::ranges::any_of(refs, matches);
}

Key KeyOfMirrors(std::string_view repository) {
  return {.kind = Key::Kind::kMirrors, .first = std::string(repository)};
}

std::string Encode(const std::vector<Mirror>& mirrors) {
  proto::Mirrors record;
  for (const Mirror& mirror : mirrors) {
    proto::Mirror& one = *record.add_mirrors();
    one.set_id(mirror.id);
    one.set_name(mirror.name);
    one.set_pushes(mirror.pushes);
    one.set_url(mirror.url);
    one.mutable_refs()->Add(mirror.refs.begin(), mirror.refs.end());
    one.set_every_seconds(mirror.every_seconds);
    one.set_credential(mirror.credential);
    one.set_public_key(mirror.public_key);
    one.set_known_hosts(mirror.known_hosts);
    one.set_added_by(mirror.added_by);
    one.set_calls_any_host(mirror.calls_any_host);
    one.set_created_unix(mirror.created_unix);
    one.set_paused(mirror.paused);
    one.set_stopped(mirror.stopped);
    one.set_success_unix(mirror.success_unix);
    one.set_skips_lfs(mirror.skips_lfs);
  }
  return record.SerializeAsString();
}

Result<std::vector<Mirror>> DecodeMirrors(std::string_view bytes) {
  proto::Mirrors record;
  if (!record.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Error(Code::kCorruption, "the record of a repository's mirrors cannot be read");
  }
  std::vector<Mirror> mirrors;
  for (const proto::Mirror& one : record.mirrors()) {
    mirrors.push_back({.id = one.id(),
                       .name = one.name(),
                       .pushes = one.pushes(),
                       .url = one.url(),
                       .refs = {one.refs().begin(), one.refs().end()},
                       .every_seconds = one.every_seconds(),
                       .credential = one.credential(),
                       .public_key = one.public_key(),
                       .known_hosts = one.known_hosts(),
                       .added_by = one.added_by(),
                       .calls_any_host = one.calls_any_host(),
                       .created_unix = one.created_unix(),
                       .paused = one.paused(),
                       .stopped = one.stopped(),
                       .success_unix = one.success_unix(),
                       .skips_lfs = one.skips_lfs()});
  }
  return mirrors;
}

}  // namespace quorate::access
