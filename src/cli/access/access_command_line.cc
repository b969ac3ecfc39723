#include "cli/access/access_command_line.h"

#include <tuple>

#include "cli/access/access_commands.h"

namespace quorate::cli {
namespace {

constexpr const char* kScopeHelp =
    "A repository, 'group/' for all below it, or '*' for everything.";

class AccessCommands {
 public:
  explicit AccessCommands(CommandLine& line)
      : line_(line), arguments_(line.NewArguments<AccessArguments>()) {}

  void AddUser();
  void AddGroup();
  void AddGrant();
  void AddToken();
  void AddKey();
  void AddSigningKey();
  void AddWhoAmI();

 private:
  using Action = Status (*)(ApiClient&, const AccessArguments&);

  CLI::App& Parent(const char* name, const char* help) {
    return *cli::AddGroup(line_.app(), name, help);
  }
  CLI::App* Add(CLI::App& parent, const char* name, const char* help, Action action) {
    return line_.AddClientCommand(parent, name, help, action, arguments_);
  }
  void AddList(CLI::App& parent, const char* help, Action action) {
    Add(parent, "list", help, action)->add_flag("--json", arguments_.json, "Print JSON.");
  }

  CommandLine& line_;
  AccessArguments& arguments_;
};

void AccessCommands::AddUser() {
  CLI::App& user = Parent("user", "Manage users.");
  CLI::App* create = Add(user, "create", "Create a user, and print its first token.", UserCreate);
  create->add_option("NAME", arguments_.user)->required();
  create->add_flag("--admin", arguments_.administrator,
                   "Make the user an administrator. The first user must be one.");
  create->add_flag("--robot", arguments_.robot,
                   "The account belongs to a program, such as a build server.");
  create->add_option("--token", arguments_.token, "The name of the first token.")
      ->default_val("first");
  create->add_flag("--no-token", arguments_.no_token, "Create no token.");
  AddList(user, "List users and their groups.", UserList);
  CLI::App* set = Add(user, "set", "Give a user the role of administrator, or take it away.",
                      UserSetAdministrator);
  set->add_option("NAME", arguments_.user)->required();
  set->add_option("--admin", arguments_.administrator, "true or false.")->required();
  Add(user, "resume", "Let the tokens and keys of a user work again after a refused sign-in.",
      UserResume)
      ->add_option("NAME", arguments_.user)
      ->required();
  Add(user, "delete", "Delete a user with all tokens and grants.", UserDelete)
      ->add_option("NAME", arguments_.user)
      ->required();
}

void AccessCommands::AddGroup() {
  CLI::App& group = Parent("group", "Manage groups of users.");
  AddList(group, "List groups and their members.", GroupList);
  for (const auto& [name, help, action] :
       {std::tuple("create", "Create an empty group.", &GroupCreate),
        std::tuple("delete", "Delete a group and its grants.", &GroupDelete)}) {
    Add(group, name, help, action)->add_option("GROUP", arguments_.group)->required();
  }
  for (const auto& [name, help, action] :
       {std::tuple("add", "Add users to a group.", &GroupAdd),
        std::tuple("remove", "Remove users from a group.", &GroupRemove)}) {
    CLI::App* command = Add(group, name, help, action);
    command->add_option("GROUP", arguments_.group)->required();
    command->add_option("USER", arguments_.members)->required();
  }
}

void AccessCommands::AddGrant() {
  CLI::App& grant = Parent("grant", "Manage access to repositories.");
  constexpr const char* kSubjectHelp =
      "A user, a group, 'authenticated' for all users, or 'anonymous' for all clients.";
  CLI::App* set = Add(grant, "set", "Grant a user or group access to repositories.", GrantSet);
  set->add_option("WHO", arguments_.subject, kSubjectHelp)->required();
  set->add_option("LEVEL", arguments_.level, "read, write or admin.")
      ->required()
      ->check(CLI::IsMember({"read", "write", "admin"}));
  set->add_option("WHERE", arguments_.scope, kScopeHelp)->required();
  AddList(grant, "List the grants of the scopes that you administer. `whoami` lists your own.",
          GrantList);
  CLI::App* remove = Add(grant, "remove", "Revoke a grant.", GrantRemove);
  remove->add_option("WHO", arguments_.subject, kSubjectHelp)->required();
  remove->add_option("WHERE", arguments_.scope, kScopeHelp)->required();
}

void AccessCommands::AddToken() {
  CLI::App& token = Parent("token", "Manage access tokens. Git sends a token as the password.");
  const auto add_user = [this](CLI::App* command) {
    command->add_option("--user", arguments_.user, "Act on this user. Only for administrators.");
    return command;
  };
  CLI::App* create = add_user(Add(token, "create", "Create a token, and print it.", TokenCreate));
  create
      ->add_option("NAME", arguments_.token,
                   "A name for the token, such as the machine that uses it.")
      ->required();
  create
      ->add_option(
          "--level", arguments_.level,
          "Limit the token to read or write. The default, admin, leaves it all rights of its user.")
      ->check(CLI::IsMember({"read", "write", "admin"}));
  create->add_option("--scope", arguments_.scope, kScopeHelp);
  create
      ->add_option("--refs", arguments_.refs,
                   "Let it write only the references with this pattern, such as "
                   "'refs/heads/agent/*'. It may be repeated, and implies the level write.")
      ->type_name("PATTERN")
      ->allow_extra_args(false);
  create->add_option("--expires", arguments_.expires,
                     "Its lifetime, such as 90d, 12h or 10m (default: unlimited).");
  CLI::App* list = add_user(Add(token, "list", "List tokens, without their secrets.", TokenList));
  list->add_flag("--json", arguments_.json, "Print JSON.");
  add_user(Add(token, "revoke", "Revoke a token on all nodes.", TokenRevoke))
      ->add_option("NAME", arguments_.token)
      ->required();
}

void AccessCommands::AddKey() {
  CLI::App& key = Parent("key", "Manage SSH keys.");
  CLI::App* add = Add(key, "add", "Add an SSH public key.", KeyAdd);
  add->add_option("NAME", arguments_.key, "A name for the key, such as the machine that has it.")
      ->required();
  add->add_option("FILE", arguments_.key_file, "The public key, such as ~/.ssh/id_ed25519.pub.")
      ->required();
  CLI::App* list = Add(key, "list", "List SSH keys.", KeyList);
  list->add_flag("--json", arguments_.json, "Print JSON.");
  CLI::App* remove = Add(key, "remove", "Remove an SSH key.", KeyRemove);
  remove->add_option("NAME", arguments_.key)->required();
  for (CLI::App* command : {add, list, remove}) {
    command->add_option("--user", arguments_.user, "Act on this user. Only for administrators.");
  }
}

void AccessCommands::AddSigningKey() {
  CLI::App& key = Parent("signing-key", "Manage the keys with which backends sign tokens.");
  CLI::App* add = Add(key, "add", "Let a key sign tokens for a robot.", SigningKeyAdd);
  add->add_option("NAME", arguments_.key, "The name that its tokens have as \"kid\".")->required();
  add->add_option("FILE", arguments_.key_file,
                  "The public key in PEM, RSA or EC P-256; - reads standard input.")
      ->required();
  add->add_option("--robot", arguments_.user, "The robot whose rights the tokens have at most.")
      ->required();
  AddList(key, "List signing keys.", SigningKeyList);
  Add(key, "remove", "Remove a signing key, which revokes its tokens.", SigningKeyRemove)
      ->add_option("NAME", arguments_.key)
      ->required();
}

void AccessCommands::AddWhoAmI() {
  Add(line_.app(), "whoami", "Show your user, your rights, and where you may create repositories.",
      WhoAmI)
      ->add_flag("--json", arguments_.json, "Print JSON.");
}

}  // namespace

void AddAccessCommands(CommandLine& line) {
  AccessCommands commands(line);
  commands.AddUser();
  commands.AddGroup();
  commands.AddGrant();
  commands.AddToken();
  commands.AddKey();
  commands.AddSigningKey();
  commands.AddWhoAmI();
}

}  // namespace quorate::cli
