// SigningKey: the key of `gitlab.signing_key_file`. It is read once, and kept in memory.
//
// Safe from any thread. Calls block.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/child.h"

namespace quorate::gitlab {

class SigningKey {
 public:
  virtual ~SigningKey() = default;

  // In armour, with a final newline.
  virtual Result<std::string> Sign(std::string_view text) const = 0;
  // Whether the signature names this key. Cheap, and proves nothing.
  virtual bool IsNamedIn(std::string_view signature) const = 0;
  // Whether this key has signed this text. An error: that cannot be told now.
  virtual Result<bool> Verify(std::string_view signature, std::string_view text) const = 0;

  // A line of `authorized_keys`, or a certificate of OpenPGP in armour.
  virtual std::string public_key() const = 0;
  // Equal for two copies of one key.
  virtual std::string identity() const = 0;
};

// Both make a signature and verify it. Their errors say what is wrong with the key, and never quote it.
Result<std::shared_ptr<const SigningKey>> LoadSshKey(std::string_view file);
// The program `sqop` does the work. `children` outlives the key.
Result<std::shared_ptr<const SigningKey>> LoadOpenPgpKey(std::string_view file,
                                                         env::ChildLauncher& children,
                                                         const std::string& path_variable);

// Chooses between the two.
Result<std::shared_ptr<const SigningKey>> LoadSigningKey(std::string_view file,
                                                         env::ChildLauncher& children,
                                                         const std::string& path_variable);

}  // namespace quorate::gitlab
