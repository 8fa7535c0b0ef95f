// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/errors.h"
#include "agent/units/bus/methods.h"
#include "agent/units/bus/object_path.h"
#include "agent/units/bus/wire_types.h"

namespace qd::units::bus {

namespace {

/// "state", "cache" ... of `systemctl clean --what=`. Without a word what comes back by itself.
Result<QList<FolderKind>> kindsFrom(const QStringList &words)
{
    QList<FolderKind> out;
    if (words.isEmpty())
        return QList<FolderKind>{FolderKind::Runtime, FolderKind::Cache};
    for (const QString &word : words) {
        bool isKnown = word == u"all" || word == u"fdstore";
        for (int i = 0; i < kFolderKinds; ++i) {
            const bool isMeant = word == u"all" || word == folderWord(FolderKind(i));
            if (isMeant)
                out.append(FolderKind(i));
            isKnown = isKnown || isMeant;
        }
        if (!isKnown)
            return fail(error::invalidArgs, QStringLiteral("Invalid resource type: %1").arg(word));
    }
    return out;
}

void clean(Context &context, const Call &call, const QString &unit, const QStringList &words)
{
    const auto kinds = kindsFrom(words);
    if (!kinds)
        return call.fail(kinds.error());
    finish(call, context.manager.clean(unit, *kinds));
}

QString noSuchUser()
{
    return kService + QStringLiteral(".NoSuchDynamicUser");
}

void listUsers(const Context &context, const Call &call)
{
    QList<NumberedName> rows;
    const QMap<QString, quint32> all = context.manager.dynamicUsers();
    for (auto it = all.cbegin(); it != all.cend(); ++it)
        rows.append({*it, it.key()});
    call.reply({QVariant::fromValue(rows)});
}

/// For health; systemd has no such method. A row is "UNIT CAUSE".
void listUnenforced(const Context &context, const Call &call)
{
    QStringList rows;
    for (const Unit *unit : context.manager.units()) {
        for (const QString &cause : context.manager.unenforced(*unit))
            rows.append(unit->id + u' ' + cause);
    }
    call.reply({rows});
}

void userByName(const Context &context, const Call &call)
{
    const QMap<QString, quint32> all = context.manager.dynamicUsers();
    if (const auto found = all.constFind(call.text(0)); found != all.cend())
        return call.reply({*found});
    call.fail(noSuchUser(), QStringLiteral("Dynamic user %1 does not exist.").arg(call.text(0)));
}

void userByNumber(const Context &context, const Call &call)
{
    const QString name = context.manager.dynamicUsers().key(call.number(0));
    if (!name.isEmpty())
        return call.reply({name});
    call.fail(
        noSuchUser(), QStringLiteral("Dynamic user ID %1 does not exist.").arg(call.number(0)));
}

} // namespace

QString folderWord(FolderKind kind)
{
    return toText(kind).toLower();
}

Methods upkeepMethods(Context &context)
{
    Methods out;
    const auto add = [&](const char *name, const char *in, const char *reply,
                         std::function<void(const Call &)> run) {
        out.insert(QLatin1String(name), {in, reply, std::move(run)});
    };
    add("FreezeUnit", "s", "",
        [&](const Call &call) { finish(call, context.manager.freeze(call.text(0), true)); });
    add("ThawUnit", "s", "",
        [&](const Call &call) { finish(call, context.manager.freeze(call.text(0), false)); });
    add("CleanUnit", "sas", "",
        [&](const Call &call) { clean(context, call, call.text(0), call.texts(1)); });
    add("GetDynamicUsers", "", "a(us)", [&](const Call &call) { listUsers(context, call); });
    add("ListUnenforcedSettings", "", "as",
        [&](const Call &call) { listUnenforced(context, call); });
    add("LookupDynamicUserByName", "s", "u", [&](const Call &call) { userByName(context, call); });
    add("LookupDynamicUserByUID", "u", "s", [&](const Call &call) { userByNumber(context, call); });
    return out;
}

Methods ownUpkeepMethods(Context &context)
{
    const auto unitOf = [](const Call &call) {
        return unitOfPath(call.path()).value_or(QString());
    };
    Methods out;
    out.insert(QStringLiteral("Freeze"), {"", "", [&context, unitOf](const Call &call) {
                                              finish(
                                                  call, context.manager.freeze(unitOf(call), true));
                                          }});
    out.insert(QStringLiteral("Thaw"), {"", "", [&context, unitOf](const Call &call) {
                                            finish(
                                                call, context.manager.freeze(unitOf(call), false));
                                        }});
    out.insert(QStringLiteral("Clean"), {"as", "", [&context, unitOf](const Call &call) {
                                             clean(context, call, unitOf(call), call.texts(0));
                                         }});
    return out;
}

} // namespace qd::units::bus
