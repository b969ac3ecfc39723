#include "service/letter_case.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "cluster/meta/other_spellings.h"
#include "cluster/node.h"
#include "env/wait.h"
#include "net/hop.h"
#include "service/authorize.h"

namespace quorate::service {
namespace {

struct Resemblance {
  std::string text{};  // Empty: there is none.
  bool is_visible = false;
};

// Blocks.
Result<Resemblance> FindResemblance(access::AccessTable& access, const RequestContext& context,
                                    const std::string& name, const Result<txn::Snapshot>& meta) {
  if (!meta) {
    return meta.error();
  }
  const std::vector<cluster::OtherSpelling> others =
      QUORATE_TRY(cluster::FindOtherSpellings(*meta, name));
  const std::string differs = name + " differs only in letter case from ";
  for (const cluster::OtherSpelling& other : others) {
    if (Authorize(access, context, Action::kRead, other.present)) {
      const std::string now = other.name == other.present ? "" : ", which is now " + other.present;
      return Resemblance{.text = differs + other.name + now, .is_visible = true};
    }
  }
  return Resemblance{.text = others.empty() ? "" : differs + "a name that is in use"};
}

Awaitable<Result<Resemblance>> FindResemblanceOnPool(const Services& services,
                                                     const RequestContext& context,
                                                     const std::string& name) {
  return net::OnPool(services.deps.git, [&node = services.deps.node, &context, &name] {
    return FindResemblance(node.access(), context, name, node.meta().LocalSnapshot());
  });
}

}  // namespace

Awaitable<Status> CheckLetterCase(const Services& services, const RequestContext& context,
                                  const std::string& name) {
  const Result<Resemblance> found = co_await FindResemblanceOnPool(services, context, name);
  if (!found || found->text.empty()) {  // The creation reports a failure of the search.
    co_return Ok();
  }
  co_return Error(
      Code::kPermissionDenied,
      found->text + ". Correct the URL, or create a second repository with `quorate repo create`");
}

Awaitable<Error> SuggestLetterCase(const Services& services, const RequestContext& context,
                                   const std::string& name, Error error) {
  if (error.code() == Code::kNotFound) {
    const Result<Resemblance> found = co_await FindResemblanceOnPool(services, context, name);
    if (found && found->is_visible) {
      error = Error(Code::kNotFound, fmt::format("{}; {}", error.message(), found->text));
    }
  }
  co_return error;
}

std::optional<std::string> WarningForLetterCase(const Services& services,
                                                const RequestContext& context,
                                                const std::string& name) {
  cluster::Node& node = services.deps.node;
  const auto meta = env::Await<Result<txn::Snapshot>>(
      [&node](Callback<Result<txn::Snapshot>> done) { node.meta().ReadKnown(std::move(done)); });
  const Result<Resemblance> found = FindResemblance(node.access(), context, name, meta);
  if (!found || found->text.empty()) {  // The command has succeeded either way.
    return std::nullopt;
  }
  return found->text + "; these are two repositories";
}

}  // namespace quorate::service
