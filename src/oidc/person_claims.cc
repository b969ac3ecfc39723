#include "oidc/person_claims.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>

#include "access/names.h"
#include "base/digest.h"
#include "oidc/signed_token.h"

namespace quorate::oidc {
namespace {

// `name` may be a URL with dots, or a path such as "realm_access.roles". Null: it is missing.
const nlohmann::json* FindClaim(const nlohmann::json& claims, const std::string& name) {
  if (const auto whole = claims.find(name); whole != claims.end()) {
    return &*whole;
  }
  const std::size_t dot = name.find('.');
  const auto outer = claims.find(name.substr(0, dot));
  return outer == claims.end() ? nullptr : FindClaim(*outer, name.substr(dot + 1));
}

std::string NameInClaim(const nlohmann::json& claims, const std::string& name) {
  const nlohmann::json* const verified = FindClaim(claims, "email_verified");
  if (name == "email" && verified != nullptr && *verified != true && *verified != "true") {
    return "";
  }
  const nlohmann::json* const value = FindClaim(claims, name);
  return value != nullptr && value->is_string() ? value->get<std::string>() : "";
}

// Two texts may give the same letters, so the result ends with a hash of the subject.
std::string NameResembling(const std::string& text, const std::string& subject) {
  constexpr std::size_t kKeptBytes = 56;
  std::string name;
  for (const char c : text.substr(0, kKeptBytes)) {
    if (const Result<std::string> longer = access::ParseName(name + c)) {
      name = *longer;
    } else if (!name.empty() && name.back() != '-') {
      name += '-';
    }
  }
  name.erase(name.find_last_not_of('-') + 1);
  return fmt::format("{}-{:.6}", name.empty() ? "user" : name, Sha256(subject).ToHex());
}

std::string NameOfPerson(const ProviderOptions& options, const nlohmann::json& claims,
                         const std::string& subject) {
  std::string text = NameInClaim(claims, options.user_claim);
  if (text.empty()) {
    text = NameInClaim(claims, "email");
  }
  const Result<std::string> name = access::ParseName(text);
  return name ? *name : NameResembling(text, subject);
}

// Only the claim that the operator has chosen can adopt a user.
access::Adoption AdoptionOf(const ProviderOptions& options, const nlohmann::json& claims) {
  const Result<std::string> name = access::ParseName(NameInClaim(claims, options.user_claim));
  if (name && std::ranges::count(options.adopt_users, *name) > 0) {
    return access::Adoption::kAny;
  }
  return name && std::ranges::count(options.adopt_users, "*") > 0
             ? access::Adoption::kUnlessAdministrator
             : access::Adoption::kNone;
}

bool UsesGroups(const ProviderOptions& options) {
  return !options.groups.empty() || !options.allow_groups.empty();
}

Result<std::set<std::string>> GroupsAtProvider(const ProviderOptions& options,
                                               const nlohmann::json& claims) {
  std::set<std::string> groups;
  if (const nlohmann::json* const value = FindClaim(claims, options.groups_claim)) {
    for (const nlohmann::json& group : *value) {  // A single text counts as a list.
      if (group.is_string()) {
        groups.insert(group.get<std::string>());
      }
    }
  } else if (UsesGroups(options) &&
             FindClaim(claims, "_claim_names." + options.groups_claim) != nullptr) {
    return Error(Code::kInvalidArgument,
                 "the provider sent a link in place of your groups. Its administrator can limit "
                 "them to those of this application");
  }
  return groups;
}

}  // namespace

bool NeedsUserInfo(const ProviderOptions& options, const nlohmann::json& claims) {
  return FindClaim(claims, options.user_claim) == nullptr ||
         (UsesGroups(options) && FindClaim(claims, options.groups_claim) == nullptr);
}

Result<access::Person> PersonOf(const ProviderOptions& options, const nlohmann::json& claims) {
  access::Person person{
      .issuer = options.issuer, .subject = TextOf(claims, "sub"), .client_id = options.client_id};
  if (person.subject.empty()) {
    return Error(Code::kInvalidArgument, "the identity token has no subject");
  }
  person.name = NameOfPerson(options, claims, person.subject);
  person.adoption = AdoptionOf(options, claims);
  const std::set<std::string> groups = QUORATE_TRY(GroupsAtProvider(options, claims));
  person.is_allowed =
      options.allow_groups.empty() ||
      std::ranges::any_of(options.allow_groups,
                          [&groups](const std::string& group) { return groups.contains(group); });
  person.may_get_new_user = options.allow_everyone || !options.allow_groups.empty();
  for (const auto& [theirs, ours] : options.groups) {
    person.mapped_groups.insert(ours);
    if (person.is_allowed && groups.contains(theirs)) {
      person.groups.insert(ours);
    }
  }
  return person;
}

}  // namespace quorate::oidc
