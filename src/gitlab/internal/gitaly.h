// Gitaly's messages. Only the sources of this module include them.
#pragma once

#include <gitaly/analysis.pb.h>
#include <gitaly/blob.pb.h>
#include <gitaly/cleanup.pb.h>
#include <gitaly/commit.pb.h>
#include <gitaly/conflicts.pb.h>
#include <gitaly/diff.pb.h>
#include <gitaly/errors.pb.h>
#include <gitaly/objectpool.pb.h>
#include <gitaly/operations.pb.h>
#include <gitaly/packfile.pb.h>
#include <gitaly/praefect.pb.h>
#include <gitaly/ref.pb.h>
#include <gitaly/remote.pb.h>
#include <gitaly/repository.pb.h>
#include <gitaly/server.pb.h>
#include <gitaly/shared.pb.h>
#include <gitaly/smarthttp.pb.h>
#include <gitaly/ssh.pb.h>
#include <gitlab.pb.h>
