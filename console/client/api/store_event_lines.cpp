// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/store_event_lines.h"

#include <QJsonDocument>

namespace qd::session {
namespace {

/// An event holds a value and the one before it; what is longer is none.
constexpr qsizetype kLongestEvent = 16 << 20;

} // namespace

QList<StoreEvent> takeEventLines(QByteArray &begun, const QByteArray &bytes)
{
    begun += bytes;
    QList<StoreEvent> out;
    qsizetype from = 0;
    for (qsizetype end = begun.indexOf('\n'); end >= 0; end = begun.indexOf('\n', from)) {
        const auto json = QJsonDocument::fromJson(begun.mid(from, end - from)).object();
        if (const auto event = storeEventOf(json))
            out.append(*event);
        from = end + 1;
    }
    begun.remove(0, from);
    if (begun.size() > kLongestEvent)
        begun.clear();
    return out;
}

bool isRemoval(const StoreEvent &event)
{
    return event.action == QLatin1String("delete") || event.action == QLatin1String("expire") ||
           event.action == QLatin1String("compareAndDelete");
}

} // namespace qd::session
