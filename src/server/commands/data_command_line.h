// The options of the commands that work on files of this machine: data directories, archives and
// certificates.
#pragma once

#include "cli/common/command_line.h"

namespace quorate::server {

void AddRestore(cli::CommandLine& line);  // And `backup`.
void AddExport(cli::CommandLine& line);
void AddInspect(cli::CommandLine& line);
void AddRepair(cli::CommandLine& line);
void AddRecover(cli::CommandLine& line);
void AddClusterBootstrap(cli::CommandLine& line, CLI::App& cluster);
void AddClusterCertificates(cli::CommandLine& line, CLI::App& cluster);

}  // namespace quorate::server
