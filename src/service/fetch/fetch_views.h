// Chooses and renders the view (view_cache.h) on which `git upload-pack` answers a request.
//
// It takes the fewest references that give the same answer. Such a view is cheaper to write, and stays valid
// when other references change, and so do the answers in the pack cache.
//
// Safe from any thread. Both functions block.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "service/fetch/view_cache.h"
#include "service/read_repository.h"
#include "service/services.h"

namespace quorate::service {

// `fetch` is the whole request of a fetch. Without it the view has all references.
Result<ViewScope> ChooseViewScope(const Services& services, cluster::Repository& repository,
                                  const RepositoryView& view,
                                  std::optional<std::string_view> fetch);

Result<std::shared_ptr<const ViewCache::View>> RenderView(const Services& services,
                                                          cluster::Repository& repository,
                                                          const RepositoryView& view,
                                                          ViewScope scope = ViewScope::kAll);

}  // namespace quorate::service
