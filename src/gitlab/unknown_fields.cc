#include "gitlab/unknown_fields.h"

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <vector>

#include "gitlab/schema.h"

namespace quorate::gitlab {

void UnknownFields::Examine(std::string_view rpc, std::string_view request) {
  for (const std::string& part : FindUnknownParts(rpc, request)) {
    metrics_
        .GetCounter("quorate_gitlab_unknown_fields_total",
                    "Fields and enum values of requests that this release does not know.",
                    {{"rpc", std::string(rpc)}})
        .Add();
    const MutexLock lock(mutex_);
    auto& counts = counts_[std::string(rpc)];
    const std::string name =
        counts.size() < kNamedPerRpcMax || counts.contains(part) ? part : "further fields";
    if (++counts[name] == 1) {
      logger_.Warn("GitLab sends a field that this release does not know",
                   {{"rpc", rpc}, {"field", name}});
    }
  }
}

std::vector<std::string> UnknownFields::Describe() const {
  const MutexLock lock(mutex_);
  std::vector<std::string> sentences;
  sentences.reserve(counts_.size());
  for (const auto& [rpc, counts] : counts_) {
    std::string list;
    for (const auto& [name, count] : counts) {
      list += fmt::format("{}{} ({})", list.empty() ? "" : ", ", name,
                          count == 1 ? "once" : fmt::format("{} times", count));
    }
    sentences.push_back(fmt::format(
        "{} was called with the unknown {}; its results may be wrong, so upgrade Quorate", rpc,
        list));
  }
  return sentences;
}

}  // namespace quorate::gitlab
