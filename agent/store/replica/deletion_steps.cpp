// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/replica/deletion_steps.h"

namespace qd::store {

bool isDeletionStep(const WriteRequest &request)
{
    // A quarter of the room that the log keeps on a full disk.
    constexpr qsizetype maxValueBytes = 64 << 10;
    const QString &key = request.key;
    if (request.kind == WriteRequest::Kind::Delete)
        return true;
    if (request.value.size() > maxValueBytes || key.contains(u"/.."))
        return false;
    if (key.startsWith(u"/registry/")) // only updates, so the number of keys cannot grow
        return request.prevIndex != 0 && (request.value.contains(R"("deletionTimestamp":")") ||
                                          request.value.contains(R"("phase":"Released")"));
    return key.startsWith(u"/_qd/_secrets/trash/") ||
           (key.startsWith(u"/_qd/operations/nodes/") && key.section(u'/', 5, 5) == u"trash");
}

} // namespace qd::store
