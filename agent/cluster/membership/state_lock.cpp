// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/membership/state_lock.h"

#include "shared/os/files.h"

#include <cerrno>
#include <sys/file.h>

namespace qd::node {

Result<std::unique_ptr<StateLock>> StateLock::take(const NodePaths &paths)
{
    const QString path = paths.lock();
    FileDescriptor file = openFile(path, O_RDWR | O_CREAT);
    if (!file.isValid())
        return fail(errnoError("cannot open " + path, errno).as(code::io));
    // Not a file with a process id in it: in a container an agent that was killed comes back with
    // the same one, and would find itself.
    if (::flock(file.get(), LOCK_EX | LOCK_NB) == 0)
        return std::unique_ptr<StateLock>(new StateLock(std::move(file)));
    if (errno != EWOULDBLOCK)
        return fail(errnoError("cannot lock " + path, errno).as(code::io));
    return fail(
        code::conflict, QStringLiteral("another agent is using the state directory %1; stop it "
                                       "first, or choose another directory with --state")
                            .arg(paths.state));
}

} // namespace qd::node
