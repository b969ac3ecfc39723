#include "objects/derived_indexes.h"

#include <sstream>

namespace quorate::objects {

Result<std::vector<std::string>> ListDerivedIndexes(env::FileSystem& files,
                                                    const std::string& objects) {
  std::vector<std::string> paths;
  for (const std::string& name : QUORATE_TRY(files.ListIfPresent(objects + "/pack"))) {
    if (name.starts_with("multi-pack-index") && !name.ends_with(".lock")) {
      paths.push_back(objects + "/pack/" + name);
    }
  }
  const std::string graphs = objects + "/info/commit-graphs";
  Result<std::string> chain = files.ReadFile(graphs + "/commit-graph-chain");
  if (!chain && chain.error().code() == Code::kNotFound) {
    return paths;
  }
  std::istringstream hashes(QUORATE_TRY(chain));
  for (std::string hash; std::getline(hashes, hash);) {
    paths.push_back(graphs + "/graph-" + hash + ".graph");
  }
  return paths;
}

}  // namespace quorate::objects
