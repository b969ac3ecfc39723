# settings.rb ADDRESS COMMAND ...: the calls about custom hooks and signatures. Prints the status of a failure.
#
#   set RPC PATH <TAR     get RPC PATH >TAR     key     git-version
#   commit PATH FILE      adds a file to main as a user of GitLab's pages, and prints the commit
#   signers PATH ID...
require_relative 'client'

address, command, *words = ARGV
client = Client.new(address)
repository = ->(path) { { storage_name: 'default', relative_path: path, gl_repository: 'project-1', gl_project_path: 'group/project' } }
$stdout.binmode

begin
  case command
  when 'set'
    first, *rest = $stdin.binmode.read.scan(/.{1,30000}/mn)
    client.call(words[0], [{ repository: repository[words[1]], data: first || '' }, *rest.map { |data| { data: data } }])
  when 'get'
    client.call(words[0], [{ repository: repository[words[1]] }]).each { |answer| print answer.data }
  when 'key'
    print client.call('ServerSignature', [{}]).public_key
  when 'git-version'
    puts client.call('ServerInfo', [{}]).git_version
  when 'commit'
    user = { gl_id: 'user-7', gl_username: 'ann', name: 'Ann', email: 'ann@example.org' }
    header = { repository: repository[words[0]], user: user, branch_name: 'main', commit_message: "Add #{words[1]}", sign: true }
    actions = [{ header: { action: :CREATE, file_path: words[1] } }, { content: "text\n" }]
    puts client.call('UserCommitFiles', [{ header: header }, *actions.map { |action| { action: action } }]).branch_update.commit_id
  when 'signers'
    answers = client.call('GetCommitSignatures', [{ repository: repository[words[0]], commit_ids: words.drop(1) }])
    puts answers.reject { |answer| answer.commit_id.empty? }.map(&:signer).join(' ')
  end
rescue GRPC::BadStatus => e
  puts "#{e.class.name.delete_prefix('GRPC::')}: #{e.details}"
  exit 1
end
