// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/automation/accessible_text.h"

#include "console/ui/window/list_rows.h"
#include "shared/os/replace_file.h"

#include <QAccessible>
#include <QLibraryInfo>
#include <QMetaEnum>
#include <QQuickItem>
#include <QQuickWindow>
#include <QRegularExpression>
#include <QVersionNumber>

namespace qd::window {
namespace {

constexpr int kDeepest = 60;

QString roleName(QAccessible::Role role)
{
    switch (role) {
    case QAccessible::StaticText:
        return QStringLiteral("text");
    case QAccessible::EditableText:
        return QStringLiteral("field");
    case QAccessible::PageTab:
        return QStringLiteral("tab");
    default:
        break;
    }
    const char *key = QMetaEnum::fromType<QAccessible::Role>().valueToKey(int(role));
    QString out = key ? QString::fromLatin1(key) : QStringLiteral("item");
    static const QRegularExpression hump(QStringLiteral("(?<=[a-z])([A-Z])"));
    return out.replace(hump, QStringLiteral(" \\1")).toLower();
}

QString marks(const QAccessible::State &state)
{
    QString out;
    if (state.selected)
        out += QStringLiteral(" [selected]");
    if (state.focused)
        out += QStringLiteral(" [focus]");
    if (state.disabled)
        out += QStringLiteral(" [disabled]");
    return out;
}

QString oneLine(QString text)
{
    return text.replace(QLatin1Char('\n'), QStringLiteral(" ⏎ ")).simplified();
}

/// What a person can act on must have a name.
bool isInteractive(QAccessible::Role role)
{
    switch (role) {
    case QAccessible::Button:
    case QAccessible::EditableText:
    case QAccessible::CheckBox:
    case QAccessible::RadioButton:
    case QAccessible::ComboBox:
    case QAccessible::PageTab:
    case QAccessible::Link:
    case QAccessible::Slider:
    case QAccessible::ColumnHeader:
        return true;
    default:
        return false;
    }
}

/// Qt 6.4 replaces the role that a button declares with that of its class. Later versions do not.
QAccessible::Role roleInQt64(const QAccessibleInterface &item)
{
    const QObject *object = item.object();
    if (!object || QLibraryInfo::version() < QVersionNumber(6, 5))
        return item.role();
    const QMetaObject *type = object->metaObject();
    while (QByteArrayView(type->className()).contains("_QML"))
        type = type->superClass();
    const QLatin1String name(type->className());
    if (name == u"QQuickAbstractButton" || name == u"QQuickButton")
        return object->property("checkable").toBool() ? QAccessible::CheckBox : QAccessible::Button;
    return name == u"QQuickItemDelegate" ? QAccessible::ListItem : item.role();
}

struct Item {
    QString role; ///< the same with every version of Qt
    QString name;
    QString value;
    QAccessible::State state;
    QRect rect; ///< on the screen
    int depth = 0;
    QObject *object = nullptr;
};

/// A view creates its off-screen delegates over several frames, and evaluates their bindings last.
bool isBeingCreated(const QObject *object)
{
    struct Access : QQuickItem {
        using QQuickItem::isComponentComplete;
    };
    const auto *item = qobject_cast<const QQuickItem *>(object);
    return item && !(item->*&Access::isComponentComplete)();
}

void walk(QAccessibleInterface *item, const QRect &view, int depth, QList<Item> &out)
{
    if (!item || !item->isValid() || depth > kDeepest || item->state().invisible)
        return;
    Item found{
        roleName(roleInQt64(*item)),
        oneLine(item->text(QAccessible::Name)),
        {},
        item->state(),
        item->rect(),
        depth,
        item->object()};
    // Qt 6.4 does not say it by itself.
    if (const auto *quick = qobject_cast<QQuickItem *>(item->object()))
        found.state.disabled = !quick->isEnabled();
    // Qt 6.4 ignores a button's role, and `click button Logs` must not hit a sidebar group.
    if (item->object() && item->object()->objectName().startsWith("group."))
        found.role = roleName(QAccessible::Link);
    if (item->role() == QAccessible::EditableText)
        found.value = oneLine(item->text(QAccessible::Value));
    if (found.value.isEmpty() && item->textInterface())
        found.value =
            oneLine(item->textInterface()->text(0, item->textInterface()->characterCount()));
    if (found.state.passwordEdit) {
        found.name = oneLine(item->text(QAccessible::Description));
        found.value.fill(u'*');
    }
    const bool inView = found.rect.isEmpty() || found.rect.intersects(view);
    if (found.name.isEmpty() && isInteractive(item->role()) && !isBeingCreated(item->object()))
        found.name = QStringLiteral("(nameless)");
    const bool says = (!found.name.isEmpty() || !found.value.isEmpty()) && inView;
    if (says)
        out.append(found);
    for (int i = 0; i < item->childCount(); ++i)
        walk(item->child(i), view, depth + (says ? 1 : 0), out);
}

QList<Item> itemsOf(QWindow *window)
{
    if (const auto *view = qobject_cast<QQuickWindow *>(window))
        exposeListRows(*view->contentItem());
    QList<Item> out;
    QAccessibleInterface *root = QAccessible::queryAccessibleInterface(window);
    if (root)
        walk(root, QRect(window->mapToGlobal(QPoint()), window->size()), 0, out);
    return out;
}

QString lineOf(const Item &item)
{
    QString line = QString(item.depth * 2, u' ') + item.role + ": " + item.name;
    if (!item.value.isEmpty() && item.value != item.name)
        line += " = " + item.value;
    return line + marks(item.state) + u'\n';
}

} // namespace

QString accessibleText(QWindow *window)
{
    QString out;
    for (const Item &item : itemsOf(window))
        out += lineOf(item);
    return out;
}

QQuickItem *itemWithText(QQuickItem &root, const QStringList &texts)
{
    constexpr int kFar = 1'000'000;
    QList<Item> items;
    walk(
        QAccessible::queryAccessibleInterface(&root), {-kFar, -kFar, 2 * kFar, 2 * kFar}, 0, items);
    for (const Item &item : std::as_const(items)) {
        const QString line = lineOf(item);
        if (std::ranges::any_of(texts, [&](const QString &text) { return line.contains(text); }))
            return qobject_cast<QQuickItem *>(item.object);
    }
    return nullptr;
}

std::optional<QPointF> placeOf(QWindow *window, const QString &role, const QString &name)
{
    const QList<Item> items = itemsOf(window);
    const Item *best = nullptr;
    for (const Item &item : items) {
        if (item.role != role || item.state.disabled || !item.name.startsWith(name))
            continue;
        const bool whole = item.name == name;
        if (!best || whole || best->name != name)
            best = &item;
    }
    if (!best)
        return {};
    return window->mapFromGlobal(QRectF(best->rect).center());
}

bool takePicture(QWindow *window, const QString &folder, const QString &name)
{
    auto *view = qobject_cast<QQuickWindow *>(window);
    const QString base = folder + QLatin1Char('/') + name;
    const QByteArray text = accessibleText(window).toUtf8();
    return view && replaceFile(base + QStringLiteral(".txt"), text) &&
           view->grabWindow().save(base + QStringLiteral(".png"));
}

} // namespace qd::window
