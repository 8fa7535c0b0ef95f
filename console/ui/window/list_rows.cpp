// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/list_rows.h"

#include <QLibraryInfo>
#include <QQuickItem>
#include <QVersionNumber>

namespace qd::window {
namespace {

/// False for a header, and for a delegate that waits to be reused.
bool isRowOf(QQuickItem &list, const QQuickItem &row)
{
    QQuickItem *found = nullptr;
    QMetaObject::invokeMethod(
        &list, "itemAt", Q_RETURN_ARG(QQuickItem *, found), Q_ARG(qreal, row.x() + row.width() / 2),
        Q_ARG(qreal, row.y() + row.height() / 2));
    return found == &row;
}

void exposeRowsOf(QQuickItem &list)
{
    for (const QQuickItem *row : list.property("contentItem").value<QQuickItem *>()->childItems()) {
        for (QObject *attached : row->children()) {
            if (attached->inherits("QQuickAccessibleAttached") &&
                attached->property("ignored").toBool() && isRowOf(list, *row))
                attached->setProperty("ignored", false);
        }
    }
}

} // namespace

void exposeListRows(QQuickItem &item)
{
    static const bool isAffected = QLibraryInfo::version() >= QVersionNumber(6, 5);
    if (!isAffected || !item.isVisible())
        return;
    if (item.inherits("QQuickItemView"))
        exposeRowsOf(item);
    for (QQuickItem *child : item.childItems())
        exposeListRows(*child);
}

} // namespace qd::window
