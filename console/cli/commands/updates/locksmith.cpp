// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/named_node.h"
#include "shared/protocol/api/methods/reboot_lock.h"

namespace qd::cli {
namespace {

const QString kMachine = QStringLiteral("MACHINE");

QString groupOf(const Invocation &run)
{
    return run.values().text(QStringLiteral("group"));
}

/// `use` gets the machine's id: of a node by its name, else as it was said, for a machine that
/// holds a slot may be a node no more; empty for the node that answers.
void withMachine(Invocation &run, const std::function<void(const QString &id)> &use)
{
    const QString said = run.values().text(kMachine);
    if (said.isEmpty())
        return use({});
    run.then(run.api().nodes(), [said, use](const session::Listing<Node> &nodes) {
        for (const Node &node : nodes.items) {
            if (node.name == said)
                return use(node.id);
        }
        use(said);
    });
}

void tell(Invocation &run, const RebootSlots &lock)
{
    if (run.json()) {
        run.out().json(codec::toJson(lock));
    } else {
        run.out().line(QStringLiteral("Available: %1").arg(lock.available));
        run.out().line(QStringLiteral("Max: %1").arg(lock.max));
        if (!lock.holders.isEmpty()) {
            run.out().line({});
            run.out().line(QStringLiteral("MACHINE ID"));
        }
        for (const QString &holder : lock.holders)
            run.out().line(visible(holder));
    }
    run.finish();
}

void status(Invocation &run)
{
    run.then(run.call(api::kRebootLockGet, {groupOf(run)}), [&run](const RebootSlots &lock) {
        tell(run, lock);
    });
}

void lock(Invocation &run)
{
    withMachine(run, [&run](const QString &id) {
        run.then(run.call(api::kRebootLockLock, {groupOf(run), id}), [&run](const auto &claim) {
            if (run.json())
                run.out().json(QJsonObject{{QStringLiteral("fence"), claim.fence}});
            run.finish();
        });
    });
}

void unlock(Invocation &run)
{
    withMachine(run, [&run](const QString &id) {
        run.then(run.call(api::kRebootLockUnlock, {groupOf(run), id}), [&run](const auto &now) {
            if (run.json())
                run.out().json(codec::toJson(now));
            run.finish();
        });
    });
}

void setMax(Invocation &run)
{
    const QString text = run.values().text(QStringLiteral("N"));
    bool isNumber = false;
    const qint64 max = text.toLongLong(&isNumber);
    if (!isNumber || max < 0)
        return run.wrongUsage(QStringLiteral("Maximum value must be an integer: %1").arg(text));
    run.then(run.call(api::kRebootLockSetMax, {groupOf(run), max}), [&run](const auto &change) {
        if (run.json()) {
            run.out().json(codec::toJson(change.lock));
        } else {
            run.out().line(QStringLiteral("Old: %1").arg(change.old));
            run.out().line(QStringLiteral("New: %1").arg(change.lock.max));
        }
        run.finish();
    });
}

void reboot(Invocation &run)
{
    const int delay = int(qMin<qint64>(run.values().number(QStringLiteral("delay"), 0), INT_MAX));
    const QString name = run.values().text(QStringLiteral("NODE"));
    withNode(run, name, [&run, delay](const Node &node, const QList<Node> &) {
        session::CallOptions options{.node = node.id};
        options.deadlineMs += delay * 1000;
        run.then(run.call(api::kRebootLockReboot, {groupOf(run), delay}, options), [&run, node] {
            if (run.json())
                run.out().json(QJsonObject{{QStringLiteral("reboots"), node.id}});
            run.finish();
        });
    });
}

Applet applet(const char *verb, const char *summary, void (*act)(Invocation &))
{
    Applet out;
    out.words = QStringList{"locksmith", QString::fromLatin1(verb)};
    out.summary = QString::fromLatin1(summary);
    out.options = {{"group", "GROUP", "lock group; each group of machines has its own lock"}};
    out.examples = QStringList{QStringLiteral("qdctl locksmith ") + QLatin1String(verb)};
    out.run = act;
    return out;
}

Argument machine()
{
    return {
        kMachine, "machine ID or node name (default: the connected node)",
        Argument::Count::Optional};
}

Applet rebootApplet()
{
    Applet out = applet("reboot", "Acquire the reboot lock and reboot a node.", reboot);
    out.details =
        "Uses the slot that the node holds, if any. Otherwise, makes one attempt to acquire a\n"
        "slot and does nothing if none is free. The node releases its slot after it has booted.\n"
        "With --delay, the node holds the slot for that time, then checks it again and does not\n"
        "reboot if the slot was released in the meantime.";
    out.arguments = {{"NODE", "node name or ID, as shown by `qdctl node list`"}};
    out.options.append({"delay", "SECONDS", "time to hold the slot before rebooting"});
    out.options.last().number = true;
    out.examples = QStringList{"qdctl locksmith reboot node-2"};
    out.exits = QStringList{"1 no slot was free, or the slot was released during the delay"};
    return out;
}

} // namespace

QD_COMMAND(570)
QList<Applet> locksmithApplets()
{
    Applet show = applet("status", "Show the holders of the reboot lock.", status);
    show.details =
        "Only machines that hold a slot may reboot, and each group has a maximum number of\n"
        "slots. The lock uses locksmith's key, coreos.com/updateengine/rebootlock/semaphore,\n"
        "which is created if it does not exist.";
    Applet take = applet("lock", "Acquire a reboot lock slot for a machine.", lock);
    take.arguments = {machine()};
    take.exits = QStringList{"1 no slot is free, or the machine already holds one"};
    Applet give = applet("unlock", "Release a machine's reboot lock slot.", unlock);
    give.details =
        "Slots do not expire, so use this for a machine that will not return. If the machine\n"
        "does return, it does not reboot on the released slot.";
    give.arguments = {machine()};
    give.examples = QStringList{"qdctl locksmith unlock 010a2e41e747415ba51212fa995801dd"};
    give.exits = QStringList{"1 the machine does not hold a slot"};
    Applet most = applet("set-max", "Set how many machines may reboot at the same time.", setMax);
    most.details = "Current holders keep their slots, even if they exceed the new maximum.";
    most.arguments = {{"N", "maximum number of lock holders"}};
    most.examples = QStringList{"qdctl locksmith set-max 3"};
    return {show, take, give, most, rebootApplet()};
}

} // namespace qd::cli
