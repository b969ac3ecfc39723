// OutputCheck watches what `git upload-pack` or `git upload-archive` sends to a client, for signs of a damaged store.
//
// Git copies stored entries into its pack without reading them, and ends with status 0. If it does notice damage, it
// names the object on a side band and not on stderr. So only the output shows either.
//
// Pure, apart from `check_id`. Memory is constant.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "git/object/object_id.h"
#include "git/pack/pack_stream_check.h"

namespace quorate::service {

class OutputCheck {
 public:
  // `pack` is the format of the pack in the output. Nothing: the output has none.
  explicit OutputCheck(std::optional<git::ObjectFormat> pack,
                       git::PackStreamCheck::CheckId check_id = {})
      : format_(pack), check_id_(std::move(check_id)) {}

  // Takes the next bytes of the output. False: the pack is damaged. Inflates, which may take 1000 times their size.
  bool Update(std::string_view bytes);
  // The end of what the side bands for progress and errors have carried.
  const std::string& messages() const { return messages_; }

 private:
  bool Take(std::string_view payload);

  const std::optional<git::ObjectFormat> format_;
  const git::PackStreamCheck::CheckId check_id_;
  std::string begun_;        // An incomplete packet.
  bool has_packets_ = true;  // A client without side bands gets the pack after the last one.
  std::optional<git::PackStreamCheck> pack_;  // From its first byte on.
  std::string messages_;
};

}  // namespace quorate::service
