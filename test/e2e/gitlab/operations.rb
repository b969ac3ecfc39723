# operations.rb ADDRESS PATH RAILS GROUP: writes as a user of GitLab, and does the same with Git in the current directory.
require 'base64'
require 'digest'
require 'fileutils'
require 'google/rpc/status_pb'
require 'open3'
require_relative 'client'

CLIENT = Client.new(ARGV.fetch(0))
REPOSITORY = { storage_name: 'default', relative_path: ARGV.fetch(1), gl_repository: 'project-1' }.freeze
OTHER = { storage_name: 'default', relative_path: "other-#{ARGV.fetch(1)}" }.freeze
RAILS = ARGV.fetch(2)
USER = { gl_id: 'user-7', name: 'Zoë Ng'.b, email: 'zoe@example.com', timezone: 'Asia/Kolkata' }.freeze
WHO = { repository: REPOSITORY, user: USER }.freeze
WHEN = WHO.merge(timestamp: { seconds: 1_700_000_000 }).freeze
%w[AUTHOR COMMITTER].each do |role|
  ENV.update("GIT_#{role}_NAME" => 'Zoë Ng', "GIT_#{role}_EMAIL" => USER[:email], "GIT_#{role}_DATE" => '1700000000 +0530')
end

def git(*arguments, input: '')
  output, errors, status = Open3.capture3('git', *arguments, stdin_data: input, binmode: true)
  status.success? ? output : raise("git #{arguments.join(' ')} has failed: #{errors}")
end

def id(revision) = git('rev-parse', revision).chomp
def call(name, **fields) = CLIENT.call(name, [fields])
def stored(revision) = call('FindCommit', repository: REPOSITORY, revision: revision).commit&.id
def told = File.readlines("#{RAILS}/post_receive").map { |line| JSON.parse(line) }
def commit_as(message, *parents) = git('commit-tree', git('write-tree').chomp, *parents.flat_map { |one| ['-p', one] }, input: message).chomp

def detail(error, type)
  Google::Rpc::Status.decode(error.metadata['grpc-status-details-bin']).details.first.then { |any| type.decode(any.value) }
end

def commit_on(branch, files, from: 'main')
  git('checkout', '--quiet', '-B', branch, from)
  files.each { |path, text| FileUtils.mkdir_p(File.dirname(path)) && File.binwrite(path, text) }
  git('add', '--all')
  git('commit', '--quiet', '--author', 'Al <al@example.com>', '--date', '1600000000 -0330', '--message', "Work on #{branch}")
end

def numbers(changes = {}) = (1..20).map { |line| "#{changes.fetch(line, line)}\n" }.join

def upload(repository, *references)
  call('CreateRepository', repository: repository, default_branch: 'main',
                           object_format: "OBJECT_FORMAT_#{git('rev-parse', '--show-object-format').chomp.upcase}".to_sym)
  call('FetchBundle', repository: repository, data: git('bundle', 'create', '--quiet', '-', *references))
end

def commit_files(branch, actions, **header)
  messages = actions.flat_map { |fields, *pieces| [{ action: { header: fields } }] + pieces.map { |piece| { action: { content: piece } } } }
  CLIENT.call('UserCommitFiles', [{ header: WHEN.merge(branch_name: branch, commit_message: "Edit\n", **header) }] + messages).branch_update
end

# Sends `first`, yields the first answer, and sends `second`.
def in_two_steps(name, first, second)
  rpc = Client::RPCS.fetch("OperationService/#{name}")
  requests = Queue.new << rpc.request.encode(rpc.request.new(first))
  answers = CLIENT.raw("/gitaly.OperationService/#{name}", Enumerator.new { |out| while (next_one = requests.pop) do out << next_one end })
  answers.each_with_index.map do |bytes, index|
    yield rpc.response.decode(bytes) if index.zero? && block_given?
    (requests << rpc.request.encode(rpc.request.new(second))).close if index.zero?
    rpc.response.decode(bytes)
  end
ensure
  requests.close
end

def fill
  File.write('numbers', numbers)
  File.write('.gitattributes', "list merge=union\n")
  FileUtils.mkdir_p('lib') && File.write('lib/a', "a\n") && File.write('list', "x\n")
  git('add', '--all')
  git('update-index', '--add', '--cacheinfo', "160000,#{git('hash-object', 'list').chomp},module")
  FileUtils.mkdir_p('module')
  git('commit', '--quiet', '--message', 'Begin')
  commit_on('top', { 'numbers' => numbers(1 => 'top'), 'list' => "x\ntop\n" })
  commit_on('bottom', { 'numbers' => numbers(20 => 'bottom'), 'list' => "x\nbottom\n" })
  commit_on('clash', { 'numbers' => numbers(1 => 'clash') })
  commit_on('apart', { 'lib/b' => "b\n" })
  commit_on('series', { 'lib/c' => "c\n" }, from: 'bottom')
  upload(REPOSITORY, '--branches')
  commit_on('foreign', { 'lib/foreign' => Random.new(1).bytes(300_000) })
  upload(OTHER, '--branches')
end

def references
  check('branches') do
    same call('UserCreateBranch', **WHO, branch_name: 'b', start_point: 'top^').branch.target_commit.id, id('main')
    same told.last.values_at('identifier', 'changes'), ['user-7', "#{'0' * id('main').size} #{id('main')} refs/heads/b\n"]
    fails_with(GRPC::FailedPrecondition) { call('UserCreateBranch', **WHO, branch_name: 'b', start_point: 'top') }
    fails_with(GRPC::FailedPrecondition) { call('UserCreateBranch', **WHO, branch_name: "c\nd", start_point: 'top') }
    call('UserFFBranch', **WHO, branch: 'b', commit_id: id('top'))
    fails_with(GRPC::FailedPrecondition) { call('UserFFBranch', **WHO, branch: 'b', commit_id: id('bottom')) }
    fails_with(GRPC::FailedPrecondition) { call('UserUpdateBranch', **WHO, branch_name: 'b', oldrev: id('main'), newrev: id('clash')) }
    call('UserUpdateBranch', **WHO, branch_name: 'b', oldrev: id('top'), newrev: id('clash'))
    same stored('b'), id('clash')
    fails_with(GRPC::FailedPrecondition) { call('UserDeleteBranch', **WHO, branch_name: 'b', expected_old_oid: id('top')) }
    call('UserDeleteBranch', **WHO, branch_name: 'b')
    same stored('refs/heads/b'), nil
  end
  check('tags') do
    git('tag', '--message', 'One', 'v1', 'top')
    same call('UserCreateTag', **WHEN, tag_name: 'v1', target_revision: 'top', message: "One\n").tag.id, id('v1')
    fails_with(GRPC::AlreadyExists) { call('UserCreateTag', **WHEN, tag_name: 'v1', target_revision: 'main') }
    call('UserDeleteTag', **WHO, tag_name: 'v1')
    same stored('v1'), nil
  end
end

def files
  check('every action') do
    git('checkout', '--quiet', '--detach', 'main')
    large = Random.new(2).bytes(9 << 20)
    File.binwrite("caf\xE9".b, large) && File.write('list', "y\r\n") && FileUtils.mkdir('new') && File.write('new/.gitkeep', '')
    File.rename('lib/a', 'a') && File.chmod(0o755, 'a') && File.delete('numbers')
    git('add', '--all')
    update = commit_files('edit', [[{ action: :CREATE, file_path: "caf\xE9".b, base64_content: true }, *Base64.encode64(large).scan(/.{1,99999}/m)],
                                   [{ action: :UPDATE, file_path: 'list' }, 'y', "\r\n"], [{ action: :CREATE_DIR, file_path: 'new' }],
                                   [{ action: :MOVE, file_path: 'a', previous_path: 'lib/a', infer_content: true }],
                                   [{ action: :CHMOD, file_path: 'a', execute_filemode: true }], [{ action: :DELETE, file_path: 'numbers' }]],
                          start_branch_name: 'main', commit_message: "Caf\xE9".b)
    same [update.commit_id, update.branch_created], [commit_as("Caf\xE9".b, 'main'), true]
    git('reset', '--quiet', '--hard')
  end
  check('bad actions') do
    error = fails_with(GRPC::AlreadyExists) { commit_files('main', [[{ action: :CREATE, file_path: 'list' }]]) }
    same detail(error, Gitaly::UserCommitFilesError).index_update.path, 'list'
    fails_with(GRPC::Internal) { commit_files('main', [[{ action: :CREATE, file_path: 'x', base64_content: true }, 'YQ==', 'Yg==']]) }
    fails_with(GRPC::Internal) { commit_files('main', [[{ action: :CREATE, file_path: 'lib/.GIT/config' }]]) }
    same stored('main'), id('main')
  end
  check('writers that race all land') do
    call('UserCreateBranch', **WHO, branch_name: 'busy', start_point: 'main')
    (1..6).map { |writer| Thread.new { commit_files('busy', [[{ action: :CREATE, file_path: "w#{writer}" }, 'x']]) } }.each(&:join)
    same stored('busy~6'), id('main')
  end
  check('a start in another repository') do
    git('checkout', '--quiet', '--detach', 'foreign')
    git('rm', '--quiet', 'list')
    start = { start_repository: OTHER, start_branch_name: 'foreign' }
    File.write("#{RAILS}/refuse", 'Protected')
    error = fails_with(GRPC::PermissionDenied) { commit_files('fork', [[{ action: :DELETE, file_path: 'list' }]], **start) }
    same [detail(error, Gitaly::UserCommitFilesError).access_check.error_message, stored(id('foreign'))], ['Protected', nil]
    File.delete("#{RAILS}/refuse")
    same commit_files('fork', [[{ action: :DELETE, file_path: 'list' }]], **start).commit_id, commit_as("Edit\n", 'foreign')
    same stored('fork^'), id('foreign')
    git('reset', '--quiet', '--hard')
  end
  check('UserUpdateSubmodule') do
    git('checkout', '--quiet', '--detach', 'main')
    git('update-index', '--cacheinfo', "160000,#{id('top')},module")
    call('UserCreateBranch', **WHO, branch_name: 'module', start_point: 'main')
    update = call('UserUpdateSubmodule', **WHEN, branch: 'module', submodule: 'module', commit_sha: id('top'), commit_message: 'Bump')
    same update.branch_update.commit_id, commit_as('Bump', 'main')
    git('reset', '--quiet', '--hard')
  end
  check('UserApplyPatch') do
    apply = ->(range) { CLIENT.call('UserApplyPatch', [{ header: WHEN.merge(target_branch: 'mail') }, { patches: git('format-patch', '--stdout', range) }]) }
    git('checkout', '--quiet', '--detach', 'main')
    git('am', input: git('format-patch', '--stdout', 'main..clash') + git('format-patch', '--stdout', 'main..series'))
    apply['main..clash']
    same apply['main..series'].branch_update.commit_id, id('HEAD')
    same fails_with(GRPC::FailedPrecondition) { apply['main..top'] }.details, 'Patch failed at 0001 Work on top'
    commit_on('near', { 'numbers' => numbers(3 => 'near') })
    git('checkout', '--quiet', '--detach', stored('mail'))
    git('am', '--3way', input: git('format-patch', '--stdout', 'main..near'))
    same apply['main..near'].branch_update.commit_id, id('HEAD')
  end
  check('UserApplyPatch reads no file that its input names') do
    file = File.expand_path('outside.patch')
    File.write(file, "Outside\n\nFrom: A <a@example.org>\n---\n--- /dev/null\n+++ b/outside\n@@ -0,0 +1 @@\n+text\n")
    series = "# This series applies on GIT commit #{id('main')}\n#{'../' * 30}#{file}\n"
    fails_with(GRPC::Internal) { CLIENT.call('UserApplyPatch', [{ header: WHEN.merge(target_branch: 'mail') }, { patches: series }]) }
    File.delete(file)
  end
end

# The packs of a fork have the bytes of its origin's other branches.
def strangers
  fork = REPOSITORY.merge(relative_path: "fork-#{REPOSITORY[:relative_path]}")
  origin = REPOSITORY.merge(relative_path: "origin-#{REPOSITORY[:relative_path]}")
  patch = ->(range) { git('format-patch', '--stdout', range) }
  apply = lambda do |branch, patches|
    CLIENT.call('UserApplyPatch', [{ header: WHEN.merge(repository: fork, target_branch: branch) }, { patches: patches }]).branch_update.commit_id
  end
  commit_on('secret', { 'vault' => numbers(1 => 'password') })
  upload(origin, 'main', 'top', 'secret')
  call('DeleteRefs', repository: origin, refs: ['refs/heads/secret'])
  call('CreateFork', repository: fork, source_repository: origin)
  commit_on('probe', { 'vault' => numbers(1 => 'password', 20 => 'probe') }, from: 'secret')
  commit_on('bait', { 'vault' => "bait\n", '.gitattributes' => "vault merge=union\n" })
  fails_with(GRPC::FailedPrecondition) { apply['leak', patch['main..bait'] + patch['secret..probe']] }
  [%w[main secret], %w[top near]].each do |onto, change|
    git('checkout', '--quiet', '--detach', onto)
    git('am', '--3way', input: patch["main..#{change}"])
    same apply[onto, patch["main..#{change}"]], id('HEAD')
  end
end

def merged(ours, theirs)
  git('checkout', '--quiet', '--detach', ours)
  git('merge', '--quiet', '--no-ff', '--message', 'Merge', theirs)
  id('HEAD')
end

def merges
  request = ->(theirs) { WHEN.merge(branch: 'target', commit_id: id(theirs), message: "Merge\n") }
  call('UserCreateBranch', **WHO, branch_name: 'target', start_point: 'top')
  check('a merge is invisible until its second step') do
    expected = merged('top', 'bottom')
    in_two_steps('UserMergeBranch', request['bottom'], { apply: true }) { |first| same [first.commit_id, stored(expected)], [expected, nil] }
    same stored('target'), expected
  end
  check('the second step compares the old value') do
    error = fails_with(GRPC::FailedPrecondition) do
      in_two_steps('UserMergeBranch', request['apart'], { apply: true }) { call('WriteRef', repository: REPOSITORY, ref: 'refs/heads/target', revision: id('top')) }
    end
    same [detail(error, Gitaly::UserMergeBranchError).reference_update.reference_name, stored('target')], ['refs/heads/target', id('top')]
    fails_with(GRPC::FailedPrecondition) { in_two_steps('UserMergeBranch', request['apart'], { apply: false }) }
    same stored('target'), id('top')
  end
  check('a conflict names its files') do
    error = fails_with(GRPC::FailedPrecondition) { in_two_steps('UserMergeBranch', request['clash'], { apply: true }) }
    same detail(error, Gitaly::UserMergeBranchError).merge_conflict.conflicting_files.to_a, ['numbers']
  end
  to_ref = WHEN.merge(first_parent_ref: 'top', target_ref: 'refs/merge-requests/1/merge')
  check('UserMergeToRef') do
    call('UserMergeToRef', **to_ref, source_sha: id('apart'), message: "Merge\n")
    same stored('refs/merge-requests/1/merge'), merged('top', 'apart')
  end
  check('UserSquash') do
    merged('top', 'series')
    squash = call('UserSquash', **WHEN, author: USER, start_sha: id('top'), end_sha: id('series'), commit_message: 'Squash').squash_sha
    same [squash, stored(squash)], [commit_as("Squash\n", 'top')] * 2
  end
  check('rebases') do
    git('rebase', '--quiet', 'top', id('series'))
    same call('UserRebaseToRef', **to_ref, source_sha: id('series')).commit_id, id('HEAD')
    git('rebase', '--quiet', 'foreign', id('series'))
    header = WHEN.merge(branch: 'series', branch_sha: id('series'), remote_repository: OTHER, remote_branch: 'foreign', git_push_options: ['ci.skip'])
    in_two_steps('UserRebaseConfirmable', { header: header }, { apply: true })
    same [stored('series'), told.last['push_options']], [id('HEAD'), ['ci.skip']]
  end
  check('UserCherryPick and UserRevert') do
    change = WHEN.merge(commit: { id: id('bottom') }, branch_name: 'target')
    git('checkout', '--quiet', '--detach', 'top')
    git('cherry-pick', 'bottom')
    same call('UserCherryPick', **change, message: "Work on bottom\n").branch_update.commit_id, id('HEAD')
    git('revert', '--no-commit', 'HEAD')
    same call('UserRevert', **change.merge(commit: { id: id('HEAD') }), message: 'Undo').branch_update.commit_id, commit_as('Undo', 'HEAD')
    git('reset', '--quiet', '--hard')
    fails_with(GRPC::FailedPrecondition) { call('UserCherryPick', **change.merge(commit: { id: id('clash') }), message: 'Clash') }
  end
end

def conflicts
  sides = { our_commit_oid: id('clash'), their_commit_oid: id('top') }
  files = call('ListConflictFiles', repository: REPOSITORY, **sides).flat_map { |answer| answer.files.to_a }
  same [files.first.header.our_path, files.drop(1).map(&:content).join], ['numbers', numbers(1 => "<<<<<<< numbers\nclash\n=======\ntop\n>>>>>>> numbers")]
  header = WHEN.merge(**sides, target_repository: REPOSITORY, source_branch: 'clash', target_branch: 'top', commit_message: "Merge\n")
  resolve = lambda do |sections|
    CLIENT.call('ResolveConflicts', [{ header: header }, { files_json: [{ old_path: 'numbers', new_path: 'numbers', sections: sections }].to_json }])
  end
  section = "#{Digest::SHA1.hexdigest('numbers')}_1_1"
  same resolve[{ other: 'head' }].resolution_error, "Missing resolution for section ID: #{section}"
  same resolve[{ section => 'origin' }].resolution_error, ''
  git('read-tree', 'top')
  same stored('clash'), commit_as("Merge\n", 'clash', 'top')
end

send(ARGV.fetch(3))
