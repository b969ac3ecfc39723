# remotes.rb ADDRESS OTHER_ADDRESS FORMAT GROUP...: bundles, URLs and rewriting, compared with stock Git.
# Repositories are created through OTHER_ADDRESS, so that the first node lacks the replica of some.
require 'fileutils'
require 'tmpdir'
require_relative 'client'
require_relative 'git_server'

CLIENT, CREATOR = ARGV[0, 2].map { |address| Client.new(address) }
FORMAT = ARGV.fetch(2)
WORK = ENV.fetch('WORK')
Dir.chdir(Dir.mktmpdir)
SERVER = GitServer.new(Dir.pwd)

def git(*arguments, input: '')
  output, errors, status = Open3.capture3('git', *arguments, stdin_data: input, binmode: true)
  status.success? ? output : raise("git #{arguments.join(' ')} has failed: #{errors}")
end

def sh(script) = system('sh', '-ec', script, exception: true)
def id(folder, revision) = git('-C', folder, 'rev-parse', revision).chomp
def refs(folder, *patterns) = git('-C', folder, 'for-each-ref', '--format=%(objectname) %(refname)', *patterns).lines(chomp: true)
def commit(name, text = name) = "echo '#{text}' >#{name} && git add #{name} && git commit --quiet -m #{name}"

def new_repository = { storage_name: 'default', relative_path: "#{Process.pid}-#{@repositories = @repositories.to_i + 1}.git" }
def call(name, repository, **fields) = CLIENT.call(name, [{ repository: repository }.merge(fields)])
def data(...) = call(...).map(&:data).join
def head(repository) = call('FindDefaultBranchName', repository, head_only: true).name
def stored(repository) = call('ListRefs', repository, patterns: ['refs/']).flat_map { |a| a.references.map { |ref| "#{ref.target} #{ref.name}" } }
def has?(repository, id) = call('CheckObjectsExist', repository, revisions: [id]).first.revisions.first.exists
def fetch(repository, url, params: {}, **fields) = call('FetchRemote', repository, remote_params: { url: url, **params }, **fields)
def mirror(repository, url, **fields) = call('UpdateRemoteMirror', repository, remote: { url: url }, **fields).divergent_refs.to_a
def with_user(path, user = 'ann:pass%2Fword') = SERVER.url(path, host: "#{user}@127.0.0.1")
def workshops = Dir["#{WORK}/data-*/**/workshop-*"]

def wait_until
  600.times { yield ? return : sleep(0.05) }
  raise 'the wait has no end'
end

# Runs the block while `work` waits in this subcommand of Git.
def holding(subcommand, work)
  FileUtils.touch("#{WORK}/#{subcommand}.hold")
  worker = Thread.new { work.call }
  wait_until { File.exist?("#{WORK}/#{subcommand}.held") }
  yield
ensure
  File.delete("#{WORK}/#{subcommand}.hold")
  worker.join
end

def copy_of(folder, client = CREATOR)
  bundle = git('-C', folder, 'bundle', 'create', '--quiet', '-', '--all')
  new_repository.tap { |it| client.call('CreateRepositoryFromBundle', [{ repository: it }, { data: bundle[0, 20] }, { data: bundle[20..] }]) }
end

# A clone of the repository, through a bundle.
def download(repository)
  Dir.mktmpdir.tap do |folder|
    File.binwrite("#{folder}.bundle", data('CreateBundle', repository))
    sh "git clone --quiet --mirror #{folder}.bundle #{folder} && git -C #{folder} fsck --no-progress --no-dangling"
  end
end

sh "git init --quiet --object-format #{FORMAT} --initial-branch trunk origin && cd origin
    head -c 300000 /dev/urandom >large && git add large && #{commit('a')} && git tag -m v1 v1 && git branch old && git branch folder
    #{commit('b')} && git branch topic && git tag light && git update-ref refs/merge-requests/1/head HEAD && #{commit('c')}"
def fresh_origin = "origin-#{@origins = @origins.to_i + 1}".tap { |name| FileUtils.cp_r('origin', name) }

def bundles
  repository = copy_of('origin', CLIENT)
  check('a bundle goes in and out') do
    same [stored(repository), head(repository)], [refs('origin'), 'refs/heads/trunk']
    clone = download(repository)
    same [refs(clone), git('-C', clone, 'symbolic-ref', 'HEAD')], [refs('origin'), "refs/heads/trunk\n"]
  end
  check('a bundle with a detached HEAD') do
    sh "cd #{folder = fresh_origin} && git checkout --quiet --detach && #{commit('detached')}"
    same stored(copy_of(folder)), refs(folder)
  end
  check('a bad bundle leaves no repository') do
    bundle = git('-C', 'origin', 'bundle', 'create', '--quiet', '-', '--all')
    fails_with(GRPC::AlreadyExists) { call('CreateRepositoryFromBundle', repository, data: bundle) }
    fails_with(GRPC::Internal) { call('CreateRepositoryFromBundle', @cut = new_repository, data: bundle[..-100]) }
    same call('RepositoryExists', @cut).exists, false
  end
  check('incremental bundles are those of Git, and restore a repository') do
    target = new_repository
    call('CreateRepository', target, object_format: :"OBJECT_FORMAT_#{FORMAT.upcase}")
    fails_with(GRPC::Internal) { data('CreateBundle', target) }
    header = ->(bundle) { bundle.split("\n\n", 2).first.lines(chomp: true).map { |line| line.sub(/^(-\h+).*/, '\1') }.sort }
    [%w[v1 missing], %W[^#{id('origin', 'v1')} v1 old topic ^#{'1' * id('origin', 'v1').size}], %w[topic..trunk HEAD]].each do |patterns|
      bundle = CLIENT.call('CreateBundleFromRefList', [{ repository: repository }, { patterns: patterns }]).map(&:data).join
      same header[bundle], header[git('-C', 'origin', 'bundle', 'create', '-', '--ignore-missing', '--stdin', input: patterns.join("\n"))]
      same bundle.size > 300_000, patterns.first == 'v1'
      call('FetchBundle', target, data: bundle)
    end
    same stored(target), refs('origin', 'refs/heads/topic', 'refs/heads/trunk', 'refs/tags/v1')
    fails_with(GRPC::FailedPrecondition) { data('CreateBundleFromRefList', repository, patterns: %w[old ^trunk]) }
    fails_with(GRPC::InvalidArgument) { data('CreateBundleFromRefList', repository, patterns: %w[--stdin]) }
  end
end

def range_diffs
  sh "cd #{folder = fresh_origin} && for side in one two; do git checkout --quiet -b $side trunk
        for n in $(seq 10); do #{commit('same$n', 'text')}; done
        seq 100 >list && echo $side >>list && git add list && git commit --quiet -m list
        seq --format $side%g 50 >$side && git add $side && git commit --quiet -m $side; git commit --quiet --allow-empty --amend -m only-$side; done"
  repository = copy_of(folder)
  { { base_with_revisions: { base: 'old', rev1: 'one', rev2: 'two' } } => %w[old one two],
    { revision_range: { rev1: 'one', rev2: 'two' } } => %w[one...two],
    { range_pair: { range1: 'trunk..one', range2: 'two~1^!' } } => %w[trunk..one two~1^!] }.each do |spec, arguments|
    check("range-diff #{arguments}") do
      text = git('-C', folder, '-c', 'core.abbrev=no', 'range-diff', *arguments)
      same data('RawRangeDiff', repository, **spec), text
      signs = { COMPARATOR_EQUAL_UNSPECIFIED: '=', COMPARATOR_NOT_EQUAL: '!', COMPARATOR_LESS_THAN: '<', COMPARATOR_GREATER_THAN: '>' }
      pairs = call('RangeDiff', repository, **spec).select(&:end_of_patch)
      same pairs.map { |p| "#{p.from_commit_id} #{signs[p.comparison]} #{p.to_commit_id} #{p.commit_message_title}\n#{p.patch_data}" }.join,
           text.gsub(/^    |^ ?[-\d]+:  |(?<=[=!<>] ) ?[-\d]+:  /, '')
    end
  end
  check('an unknown range') do
    ['none..one', 'one', '--output=file'].each do |range|
      fails_with(GRPC::FailedPrecondition) { call('RangeDiff', repository, range_pair: { range1: range, range2: 'trunk..two' }) }
    end
  end
end

def clones
  found = ->(url) { CLIENT.call('FindRemoteRepository', [{ remote: url, storage_name: 'default' }]).exists }
  repository = new_repository
  check('a clone has the branches, tags and HEAD') do
    call('CreateRepositoryFromURL', repository, url: with_user('locked/origin'))
    same [refs(download(repository)), head(repository)], [refs('origin', 'refs/heads', 'refs/tags'), 'refs/heads/trunk']
    fails_with(GRPC::AlreadyExists) { call('CreateRepositoryFromURL', repository, url: SERVER.url('open/origin')) }
  end
  { http: 'locked/origin', git: 'origin' }.each do |scheme, path|
    check("a mirror over #{scheme} has all references, and comes from the resolved address") do
      SERVER.seen.clear
      call('CreateRepositoryFromURL', copy = new_repository, url: SERVER.url(path, scheme: scheme, host: 'localhost'), mirror: true,
                                                             resolved_address: '127.0.0.2', http_authorization_header: GitServer::AUTHORIZATION)
      same [stored(copy), SERVER.seen.map(&:address).uniq], [refs('origin'), ['127.0.0.2']]
    end
  end
  check('an empty remote') do
    sh 'git init --quiet --bare empty'
    call('CreateRepositoryFromURL', copy = new_repository, url: SERVER.url('open/empty'))
    same stored(copy), []
    fails_with(GRPC::NotFound) { call('FindRemoteRootRef', copy, remote_url: SERVER.url('open/empty')) }
  end
  check('a failed clone leaves no repository, follows no redirect and shows no credential') do
    clone = ->(url) { call('CreateRepositoryFromURL', @failed ||= new_repository, url: url) }
    missing = fails_with(GRPC::NotFound) { clone[SERVER.url('open/missing')] }
    same missing.metadata['grpc-status-details-bin'].include?('gitaly.CreateRepositoryFromURLError'), true
    refused = fails_with(GRPC::Internal) { clone[with_user('locked/origin', 'ann:mistaken')] }
    same refused.details[/Basic \S+ is wrong/], 'Basic [hidden] is wrong'
    SERVER.seen.clear
    fails_with(GRPC::Internal) { clone[SERVER.url('moved/origin')] }
    same SERVER.seen.map(&:path), ['/moved/origin/info/refs?service=git-upload-pack']
    ["#{Dir.pwd}/origin", "file://#{Dir.pwd}/origin", 'ext::true'].each { |url| fails_with(GRPC::InvalidArgument) { clone[url] } }
    same call('RepositoryExists', @failed).exists, false
  end
  check('a remote with a flawed object is refused') do
    folder = fresh_origin
    tree = git('-C', folder, 'mktree', input: "100644 blob #{id(folder, 'trunk:a')}\t.git\n").chomp
    git('-C', folder, 'branch', 'flawed', git('-C', folder, 'commit-tree', '-m', 'flawed', tree).chomp)
    same fails_with(GRPC::Internal) { call('CreateRepositoryFromURL', new_repository, url: SERVER.url("open/#{folder}")) }.details[/hasDotgit/], 'hasDotgit'
  end
  check('FindRemoteRepository') do
    same [with_user('locked/origin'), SERVER.url('origin', scheme: :git)].map(&found), [true, true]
    same (%w[locked/origin moved/origin open/missing open/empty].map { |path| SERVER.url(path) } << "#{Dir.pwd}/origin").map(&found), [false] * 5
  end
  check('FindRemoteRootRef') do
    same call('FindRemoteRootRef', repository, remote_url: SERVER.url('locked/origin'), http_authorization_header: GitServer::AUTHORIZATION).ref, 'trunk'
    fails_with(GRPC::Internal) { call('FindRemoteRootRef', repository, remote_url: SERVER.url('locked/origin')) }
  end
end

def fetches
  url = SERVER.url("open/#{folder = fresh_origin}")
  repository = copy_of(folder)
  changes = ->(**fields) { fetch(repository, url, check_tags_changed: true, **fields).then { |a| [a.repo_changed, a.tags_changed] } }
  check('a fetch downloads only what is new') do
    same [changes[], fetch(repository, url).tags_changed], [[false, false], true]
    sh "cd #{folder} && #{commit('d')}"
    SERVER.seen.clear
    same [changes[], stored(repository), SERVER.seen.sum(&:bytes_sent) < 10_000], [[true, false], refs(folder), true]
  end
  check('a divergent branch or tag needs force, and the others move') do
    kept = refs(folder, 'refs/heads/topic', 'refs/tags/light')
    sh "cd #{folder} && git branch --force topic old && git tag --force light old >/dev/null && #{commit('e')}"
    same [changes[], stored(repository) - refs(folder), refs(folder, 'refs/heads/trunk') - stored(repository)], [[true, false], kept, []]
    same [changes[force: true], stored(repository)], [[true, true], refs(folder)]
  end
  check('pruning makes room for a name below a deleted one, and back') do
    before = stored(repository)
    git('-C', folder, 'branch', '--move', 'folder', 'folder/inner')
    fails_with(GRPC::Internal) { changes[no_prune: true] }
    same stored(repository), before
    same [changes[], stored(repository)], [[true, false], refs(folder)]
    git('-C', folder, 'branch', '--move', 'folder/inner', 'folder')
    same [changes[], stored(repository)], [[true, false], refs(folder)]
    git('-C', folder, 'branch', '--delete', 'folder')
    same [changes[no_prune: true], stored(repository)], [[false, false], before]
    same [changes[], stored(repository)], [[false, false], refs(folder)]
  end
  check('refmaps, and no reserved names') do
    before = stored(repository)
    sh "cd #{folder} && git tag v2 && git update-ref refs/quorate/mine HEAD"
    changes[no_tags: true, params: { mirror_refmaps: ['heads', '+refs/heads/old:refs/remotes/up/old'] }]
    same stored(repository) - before, ["#{id(folder, 'old')} refs/remotes/up/old"]
    same [changes[], stored(repository)], [[true, true], refs(folder).grep_v(/quorate/)]
    same refs(download(repository)), stored(repository)
  end
  check('a web page is no empty repository, even if it is gone a moment later') do
    before = stored(repository)
    %w[page page-once].each do |kind|
      SERVER.seen.clear
      same fails_with(GRPC::Internal) { fetch(repository, SERVER.url("#{kind}/#{folder}")) }.details[/web page/], 'web page'
    end
    fails_with(GRPC::Internal) { call('CreateRepositoryFromURL', new_repository, url: SERVER.url("page/#{folder}")) }
    same stored(repository), before
  end
  check('a remote with the dumb protocol can delete a reference') do
    sh "cd #{folder} && git tag --delete v2 >/dev/null && git update-server-info"
    fetch(repository, SERVER.url("dumb/#{folder}/.git"))
    same stored(repository), refs(folder).grep_v(/quorate/)
  end
  check('another object format is refused') do
    sh "git init --quiet --object-format #{FORMAT == 'sha1' ? 'sha256' : 'sha1'} other && cd other && #{commit('a')}"
    fails_with(GRPC::Internal) { fetch(repository, SERVER.url('open/other')) }
  end
end

def mirrors
  sh "cd #{folder = fresh_origin} && for n in $(seq 12); do git branch many/$n; done && cd .. && git init --quiet --bare --object-format #{FORMAT} mirror
      git -C mirror config receive.denyDeleteCurrent ignore"
  repository = copy_of(folder)
  url = with_user('locked/mirror')
  ours = refs(folder, 'refs/heads', 'refs/tags')
  check('patterns choose branches, and tags always go') do
    CLIENT.call('UpdateRemoteMirror', [{ repository: repository, remote: { url: url }, only_branches_matching: ['t*c'] },
                                       { only_branches_matching: ['many/1*', 'ol?'] }])
    same refs('mirror'), ours.grep(%r{topic|many/1|tags})
    same [mirror(repository, SERVER.url('mirror', scheme: :git)), refs('mirror')], [[], ours]
  end
  check('divergent references are kept on request, and only merged ones are deleted') do
    sh "cd #{folder} && git checkout --quiet -b theirs && #{commit('theirs')}
        git push --quiet --force ../mirror theirs theirs:topic old:trunk old:refs/heads/merged theirs:refs/tags/light"
    theirs = id(folder, 'theirs')
    same mirror(repository, url, keep_divergent_refs: true), %w[refs/heads/topic refs/tags/light]
    same [id('mirror', 'topic'), id('mirror', 'trunk'), id('mirror', 'merged')], [theirs, id(folder, 'trunk'), id(folder, 'old')]
    same [mirror(repository, url), refs('mirror').sort], [[], (ours + ["#{theirs} refs/heads/theirs"]).sort]
  end
  check('a refused push fails the call') do
    sh 'git -C mirror config receive.denyDeletes true && git -C mirror branch merged old'
    same fails_with(GRPC::Internal) { mirror(repository, url) }.details[/deletion prohibited/], 'deletion prohibited'
    fails_with(GRPC::Internal) { mirror(repository, SERVER.url('moved/mirror')) }
  end
end

# The nodes find a stand-in for ssh, which records what the real one would do.
def ssh
  repository = copy_of('origin')
  sh "cd #{folder = fresh_origin} && #{commit('over-ssh')}"
  fetch(repository, "ssh://git@localhost:2222#{Dir.pwd}/#{folder}", params: { resolved_address: '127.0.0.2' }, ssh_key: 'the key', known_hosts: 'the hosts')
  same stored(repository), refs(folder)
  wanted = ['600 or less: the key', 'the hosts', 'user git', 'hostname 127.0.0.2', 'port 2222', 'hostkeyalias [localhost]:2222',
            'stricthostkeychecking true', 'identitiesonly yes', 'identityfile key', 'userknownhostsfile known_hosts']
  same wanted - File.readlines("#{WORK}/ssh.seen", chomp: true), []
  sh "git init --quiet --bare --object-format #{FORMAT} mirror"
  mirror(repository, "git@localhost:#{Dir.pwd}/mirror", ssh_key: 'another key')
  same [refs('mirror'), File.readlines("#{WORK}/ssh.seen", chomp: true).first], [refs(folder, 'refs/heads', 'refs/tags'), '600 or less: another key']
end

def interruptions
  repository = copy_of(folder = fresh_origin)
  sh "cd #{folder} && #{commit('d')}"
  url = with_user("stalled/#{folder}")
  processes = lambda do
    Dir['/proc/[0-9]*/cmdline'].filter_map { |file| File.binread(file) rescue nil }.grep(/#{Regexp.escape(WORK)}.*workshop|#{url[%r{:\d+/stalled}]}/)
  end
  check('no process has a credential as an argument, and a write in between fails the fetch') do
    fetching = Thread.new { fails_with(GRPC::Aborted) { fetch(repository, url) } }
    SERVER.stalled.pop
    same [processes[].grep(/remote-http/).empty?, processes[].grep(/pass.*word|#{GitServer::AUTHORIZATION[6..]}/)], [false, []]
    call('WriteRef', repository, ref: 'refs/heads/trunk', revision: id(folder, 'old'))
    SERVER.release
    fetching.join
    same has?(repository, id(folder, 'trunk')), false
  end
  check('the timeout and the deadline end the processes') do
    fails_with(GRPC::DeadlineExceeded) { fetch(repository, url, timeout: 1, ssh_key: 'key') }
    fails_with(GRPC::DeadlineExceeded) { CLIENT.call('CreateRepositoryFromURL', [{ repository: new_repository, url: url }], deadline: Time.now + 1) }
    wait_until { processes[].empty? }
  end
end

def permits
  repository = copy_of('origin')
  { 'archive' => -> { data('GetArchive', repository, commit_id: 'trunk') }, 'pack-objects' => -> { data('CreateBundle', repository) },
    'fetch' => -> { fetch(repository, SERVER.url('open/origin')) } }.each do |subcommand, work|
    holding(subcommand, work) { same data('RawBlame', repository, revision: 'trunk', path: 'a').split.first, id('origin', 'old') }
  end
end

# A fork shares the files of its origin, which have the bytes of objects that it must not show.
def removed_objects
  sh "cd #{folder = fresh_origin} && git checkout --quiet --detach && #{commit('private')} && git update-ref refs/keep-around/private HEAD && git checkout --quiet trunk"
  secret = id(folder, 'refs/keep-around/private')
  call('CreateFork', fork = new_repository, source_repository: copy_of(folder))
  check('a bundle lacks them') do
    same git('-C', download(fork), 'cat-file', '--batch-check', input: secret), "#{secret} missing\n"
    fails_with(GRPC::FailedPrecondition) { data('CreateBundleFromRefList', fork, patterns: [secret]) }
  end
  check('a remote brings one back only if it has it') do
    fails_with(GRPC::Internal) { fetch(fork, SERVER.url("hollow/#{secret}")) }
    same has?(fork, secret), false
    fetch(fork, SERVER.url("open/#{folder}"))
    same refs(download(fork)), refs(folder)
  end
end

def object_maps
  sh "cd #{folder = fresh_origin} && git update-ref refs/keep-around/old old && git update-ref refs/pipelines/1 trunk"
  repository = copy_of(folder)
  old, trunk, tag, blob = %w[old trunk v1 trunk:a].map { |revision| id(folder, revision) }
  map = "#{'old'.ljust(41)}new\n#{old} #{'0' * old.size}\n#{trunk} #{trunk}\n#{blob} #{tag}\n#{tag} #{'1' * old.size}"
  fails_with(GRPC::InvalidArgument) { call('ApplyBfgObjectMapStream', repository, object_map: "#{map}\nmalformed") }
  same stored(repository), refs(folder)
  answers = CLIENT.call('ApplyBfgObjectMapStream', [{ repository: repository, object_map: map[0, 60] }, { object_map: map[60..] }])
  same answers.flat_map { |answer| answer.entries.map { |entry| [entry.old_oid, entry.type] } }, [[old, :COMMIT], [blob, :TAG], [tag, :UNKNOWN]]
  same stored(repository), refs(folder).grep_v(/keep-around|merge-requests/)
end

def rewrites
  sh "cd #{folder = fresh_origin} && #{commit('settings', 'password hunter2')} && git tag -m v2 v2 && git update-ref refs/keep-around/1 HEAD"
  repository = copy_of(folder)
  return fails_with(GRPC::InvalidArgument) { call('RewriteHistory', repository, redactions: ['a']) } if FORMAT == 'sha256'

  check('malformed requests, and a node without the program') do
    [{}, { blobs: ['abc'] }, { redactions: ["a\nb"] }].each { |fields| fails_with(GRPC::InvalidArgument) { call('RewriteHistory', repository, **fields) } }
    same fails_with(GRPC::Internal) { call('RewriteHistory', repository, redactions: ['regex:hunter2(']) }.details[/hunter2/], nil
    FileUtils.touch("#{WORK}/filter-repo.missing")
    same fails_with(GRPC::FailedPrecondition) { call('RewriteHistory', repository, redactions: ['a']) }.details[/git-filter-repo/], 'git-filter-repo'
    File.delete("#{WORK}/filter-repo.missing")
    same stored(repository), refs(folder)
  end
  check('a reference that appears during the rewrite fails it') do
    holding('filter-repo', -> { fails_with(GRPC::Aborted) { call('RewriteHistory', repository, redactions: ['hunter2']) } }) do
      call('WriteRef', repository, ref: 'refs/heads/late', revision: id(folder, 'trunk'))
    end
    git('-C', folder, 'branch', 'late')
    same stored(repository), refs(folder)
  end
  check('a tag of a tree is not dropped') do
    call('WriteRef', repository, ref: 'refs/tags/tree', revision: id(folder, 'trunk^{tree}'))
    same fails_with(GRPC::BadStatus) { call('RewriteHistory', repository, redactions: ['hunter2']) }.details[%r{refs/tags/tree}], 'refs/tags/tree'
    call('DeleteRefs', repository, refs: ['refs/tags/tree'])
  end
  check('blobs and text leave all references') do
    CLIENT.call('RewriteHistory', [{ repository: repository, blobs: [id(folder, 'trunk:b')] }, { redactions: ['hunter2'] }])
    clone = download(repository)
    same refs(clone).map { |ref| ref.split.last }, refs(folder).map { |ref| ref.split.last }
    same [id(clone, 'v1'), git('-C', clone, 'show', 'v2:settings')], [id(folder, 'v1'), "password ***REMOVED***\n"]
    same git('-C', clone, 'rev-list', '--objects', '--all').split & [id(folder, 'trunk:b'), id(folder, 'trunk:settings')], []
  end
end

ARGV.drop(3).each { |group| check(group) { send(group) } }
check('no scratch folder is left') { wait_until { workshops.empty? } }
