#include "cli/access_command_line.h"

#include <tuple>

#include "cli/access_commands.h"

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
  void AddWhoAmI();

 private:
  using Action = Status (*)(ApiClient&, const AccessArguments&);

  CLI::App& Parent(const char* name, const char* help) {
    return *cli::AddGroup(line_.app(), name, help);
  }
  CLI::App* Add(CLI::App& parent, const char* name, const char* help, Action action) {
    AccessArguments& arguments = arguments_;
    return line_.AddClientCommand(parent, name, help, [&arguments, action](ApiClient& client) {
      return action(client, arguments);
    });
  }
  void AddList(CLI::App& parent, const char* help, Action action) {
    Add(parent, "list", help, action)->add_flag("--json", arguments_.json, "Print JSON.");
  }

  CommandLine& line_;
  AccessArguments& arguments_;
};

void AccessCommands::AddUser() {
  CLI::App& user = Parent("user", "People and robots that may use the server.");
  CLI::App* create =
      Add(user, "create", "Create a user with a first token, and print it.", UserCreate);
  create->add_option("NAME", arguments_.user)->required();
  create->add_flag("--admin", arguments_.administrator,
                   "May do everything. The first user must be an administrator.");
  create->add_flag("--robot", arguments_.robot, "A program, such as a build server.");
  create->add_option("--token", arguments_.token, "The name of the first token.")
      ->default_val("first");
  create->add_flag("--no-token", arguments_.no_token, "Create no token.");
  AddList(user, "All users and their groups.", UserList);
  CLI::App* set =
      Add(user, "set", "Make a user an administrator, or no longer.", UserSetAdministrator);
  set->add_option("NAME", arguments_.user)->required();
  set->add_option("--admin", arguments_.administrator, "true or false.")->required();
  Add(user, "delete", "Delete a user with all tokens and grants.", UserDelete)
      ->add_option("NAME", arguments_.user)
      ->required();
}

void AccessCommands::AddGroup() {
  CLI::App& group = Parent("group", "Groups of users, which can have grants together.");
  AddList(group, "All groups and their members.", GroupList);
  for (const auto& [name, help, action] :
       {std::tuple("create", "Create an empty group.", &GroupCreate),
        std::tuple("delete", "Delete a group and its grants.", &GroupDelete)}) {
    Add(group, name, help, action)->add_option("GROUP", arguments_.group)->required();
  }
  for (const auto& [name, help, action] :
       {std::tuple("add", "Take a user into a group.", &GroupAdd),
        std::tuple("remove", "Take a user out of a group.", &GroupRemove)}) {
    CLI::App* command = Add(group, name, help, action);
    command->add_option("GROUP", arguments_.group)->required();
    command->add_option("USER", arguments_.user)->required();
  }
}

void AccessCommands::AddGrant() {
  CLI::App& grant = Parent("grant", "Who may do what with which repositories.");
  constexpr const char* kSubjectHelp =
      "A user, a group, 'authenticated' for all users, or 'anonymous' for everybody.";
  CLI::App* set = Add(grant, "set", "Allow somebody something.", GrantSet);
  set->add_option("WHO", arguments_.subject, kSubjectHelp)->required();
  set->add_option("LEVEL", arguments_.level, "read, write or admin.")
      ->required()
      ->check(CLI::IsMember({"read", "write", "admin"}));
  set->add_option("WHERE", arguments_.scope, kScopeHelp)->required();
  AddList(grant, "All grants where you are an administrator.", GrantList);
  CLI::App* remove = Add(grant, "remove", "Take a grant back.", GrantRemove);
  remove->add_option("WHO", arguments_.subject, kSubjectHelp)->required();
  remove->add_option("WHERE", arguments_.scope, kScopeHelp)->required();
}

void AccessCommands::AddToken() {
  CLI::App& token = Parent("token", "Tokens, which are used instead of a password.");
  const auto add_user = [this](CLI::App* command) {
    command->add_option("--user", arguments_.user, "Of another user; for administrators.");
    return command;
  };
  CLI::App* create = add_user(Add(token, "create", "Create a token, and print it.", TokenCreate));
  create->add_option("NAME", arguments_.token, "Such as the machine that uses it.")->required();
  create->add_option("--level", arguments_.level, "What it allows at most: read, write or admin.")
      ->check(CLI::IsMember({"read", "write", "admin"}));
  create->add_option("--scope", arguments_.scope, kScopeHelp);
  create->add_option("--expires", arguments_.expires, "Such as 90d or 12h (default: never).");
  CLI::App* list = add_user(Add(token, "list", "Your tokens; not their secrets.", TokenList));
  list->add_flag("--json", arguments_.json, "Print JSON.");
  add_user(Add(token, "revoke", "Make a token useless, on all nodes.", TokenRevoke))
      ->add_option("NAME", arguments_.token)
      ->required();
}

void AccessCommands::AddKey() {
  CLI::App& key = Parent("key", "Keys with which you use Git over SSH.");
  CLI::App* add = Add(key, "add", "Let a public key in.", KeyAdd);
  add->add_option("NAME", arguments_.key, "Such as the machine that has it.")->required();
  add->add_option("FILE", arguments_.key_file, "Such as ~/.ssh/id_ed25519.pub.")->required();
  CLI::App* list = Add(key, "list", "Your keys.", KeyList);
  list->add_flag("--json", arguments_.json, "Print JSON.");
  CLI::App* remove = Add(key, "remove", "Let a key in no longer.", KeyRemove);
  remove->add_option("NAME", arguments_.key)->required();
  for (CLI::App* command : {add, list, remove}) {
    command->add_option("--user", arguments_.user, "Of another user; for administrators.");
  }
}

void AccessCommands::AddWhoAmI() {
  Add(line_.app(), "whoami", "Whom the server takes you for.", WhoAmI)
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
  commands.AddWhoAmI();
}

}  // namespace quorate::cli
