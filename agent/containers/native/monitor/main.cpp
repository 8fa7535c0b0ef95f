// SPDX-License-Identifier: GPL-3.0-or-later
// quarterdeck-monitor: the main process of a native container's unit. The agent starts it.
#include "agent/containers/native/monitor/commands.h"
#include "agent/containers/native/monitor/process.h"
#include "agent/containers/native/monitor/protocol.h"

#include <cstdio>
#include <cstdlib>
#include <sys/file.h>
#include <sys/prctl.h>

namespace {

/// An OCI hook. It lets runc create the container while the agent sets up the network.
int awaitNetwork(const std::string &directory)
{
    using namespace qd::monitor;
    const qd::FileDescriptor lock(
        open((directory + '/' + kNetworkLockFile).c_str(), O_RDONLY | O_CLOEXEC));
    if (flock(lock.get(), LOCK_SH) == 0 &&
        access((directory + '/' + kAddressFile).c_str(), F_OK) == 0)
        return 0;
    fputs("The container's network was not set up\n", stderr);
    return 1;
}

} // namespace

int main(int argc, char **argv)
{
    const std::vector<std::string> words(argv + 1, argv + argc);
    if ((words.size() == 8 || words.size() == 9) && words[0] == "run")
        return qd::monitor::supervise(
            {{words[1], words[2], words[3]},
             words[4],
             words[5],
             words[6],
             atoi(words[7].c_str()),
             words.back() == "terminal"});
    if (words.size() == 6 && words[0] == "exec")
        return qd::monitor::execute(
            {words[1], words[2], words[3]}, words[4], words[5] == "terminal");
    if (words.size() == 2 && words[0] == "await-network")
        return awaitNetwork(words[1]);
    if (words.size() == 1 && words[0] == "pause") { // PID 1 of a pod's shared namespace
        prctl(PR_SET_DUMPABLE, 0);
        signal(SIGCHLD, SIG_IGN); // reaps orphans
        return pause();
    }
    fputs("quarterdeck-monitor is started by quarterdeckd. Use: qdctl container run\n", stderr);
    return 2;
}
