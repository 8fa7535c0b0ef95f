// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/async.h"

namespace qd::images {

QThreadPool &fileWorkers()
{
    // Enough threads that short reads do not queue behind scans of large archives.
    constexpr int maxThreads = 16;
    static QThreadPool pool;
    pool.setMaxThreadCount(maxThreads);
    return pool;
}

} // namespace qd::images
