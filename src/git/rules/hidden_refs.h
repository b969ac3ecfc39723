// HiddenRefs decides which references a service hides, by the rules of transfer.hideRefs in
// git-config(1).
//
// Safe from any thread after the last Add().
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quorate::git {

class HiddenRefs {
 public:
  // One value of a hideRefs variable: a name that hides itself and everything below it. With "!" in
  // front it shows them instead. "^" (after "!") stands for the name outside of a namespace, which
  // is the name itself here.
  void Add(std::string_view value);

  // The last value that matches decides. HEAD can be hidden, too.
  bool Hides(std::string_view ref) const;
  bool empty() const { return rules_.empty(); }
  // Returns a name after `ref` such that all names between the two are hidden.
  std::string SkipFrom(std::string_view ref) const;

 private:
  struct Rule {
    std::string name;
    bool shows = false;
  };

  const Rule* LastMatch(std::string_view ref) const;

  std::vector<Rule> rules_;  // In their order.
};

}  // namespace quorate::git
