#include "http/common/stale_answers.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/stale_answer.h"
#include "service/stale_read.h"

namespace quorate::http {

bool MayBeStale(const RequestHead& head, service::Action action) {
  constexpr auto kReadingPosts =
      std::to_array<std::string_view>({"/git-upload-pack", "/git-upload-archive",
                                       "/info/lfs/authenticate", "/info/lfs/objects/batch"});
  const std::string_view target = head.target();
  const std::string_view path = target.substr(0, target.find('?'));
  if (head.method() == "GET" || head.method() == "HEAD") {
    return action == service::Action::kRead || action == service::Action::kListRepositories ||
           path == "/api/v1/whoami";
  }
  return action == service::Action::kRead &&
         std::ranges::any_of(kReadingPosts,
                             [path](std::string_view end) { return path.ends_with(end); });
}

void AllowStaleAnswer(Request& request, Exchange& exchange, service::RepositoryHandle& repository) {
  const auto age = service::AllowStaleRead(request.services, request.context, repository);
  if (age && !request.stale_age) {
    request.stale_age = age;
    exchange.response().AddHeader(kStaleHeader, std::to_string(age->count()));
  }
}

}  // namespace quorate::http
