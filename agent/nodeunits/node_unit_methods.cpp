// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/nodeunits/node_unit_methods.h"

#include "agent/journal/journal_reader.h"
#include "agent/nodeunits/command_run.h"
#include "agent/nodeunits/unit_act.h"
#include "agent/nodeunits/unit_kill.h"
#include "agent/nodeunits/unit_properties.h"
#include "agent/nodeunits/unit_texts.h"
#include "shared/codec/codec.h"
#include "shared/unitfile/unit_name.h"

#include <QCborArray>
#include <QStandardPaths>
#include <QUuid>

namespace qd::nodeunits {

namespace {

using rpc::CallPtr;
using security::Role;

constexpr int kStatusLines = 10;
/// As many as an answer's frame holds for sure.
constexpr int kMostLinks = 200;
const QString kUnitInterface = QStringLiteral("org.freedesktop.systemd1.Unit");
const QString kManagerInterface = QStringLiteral("org.freedesktop.systemd1.Manager");
const QString kRoot = QStringLiteral("/org/freedesktop/systemd1");

QString nameOf(const CallPtr &call)
{
    return call->params().value(QLatin1String("name")).toString();
}

QCborMap textsOf(const QVariantMap &properties)
{
    QCborMap out;
    for (auto it = properties.begin(); it != properties.end(); ++it)
        out.insert(it.key(), propertyLine(it.value()));
    return out;
}

/// A command's file, as a unit without a PATH of its own would find it.
Result<QString> programOf(const QString &command)
{
    static const QStringList folders{
        QStringLiteral("/usr/local/sbin"), QStringLiteral("/usr/local/bin"),
        QStringLiteral("/usr/sbin"),       QStringLiteral("/usr/bin"),
        QStringLiteral("/sbin"),           QStringLiteral("/bin")};
    const QString file = QStandardPaths::findExecutable(command, folders);
    if (file.isEmpty())
        return fail(code::notFound, QStringLiteral("The node has no program \"%1\".").arg(command));
    return file;
}

/// One sample: without rates.
UseMeter::Rows useOf(
    const QString &unit, const QVariantMap &properties, const Result<QVariantList> &processes,
    const Moment &now)
{
    const auto rows = processes ? processesFrom(processes->value(0)) : QList<UnitProcess>();
    return UseMeter().take(unit, properties, rows, readFigures, now);
}

} // namespace

NodeUnitMethods::NodeUnitMethods(Setup setup, const Clock &clock, Relay relay, QObject *parent)
    : QObject(parent)
    , m_setup(std::move(setup))
    , m_clock(clock)
    , m_relay(std::move(relay))
{
}

void NodeUnitMethods::addTo(rpc::Methods &methods)
{
    const auto add = [&](const char *name, Role role,
                         void (NodeUnitMethods::*run)(const CallPtr &)) {
        methods.add(QString::fromLatin1(name), role, [this, run](const CallPtr &call) {
            (this->*run)(call);
        });
    };
    add("nodeunit.status", Role::Viewer, &NodeUnitMethods::status);
    add("nodeunit.links", Role::Viewer, &NodeUnitMethods::links);
    add("nodeunit.act", Role::Operator, &NodeUnitMethods::act);
    add("nodeunit.cancel", Role::Operator, &NodeUnitMethods::cancel);
    add("nodeunit.kill", Role::Operator, &NodeUnitMethods::kill);
    add("nodeunit.files", Role::Viewer, &NodeUnitMethods::files);
    add("nodeunit.save", Role::Operator, &NodeUnitMethods::save);
    add("nodeunit.set", Role::Operator, &NodeUnitMethods::set);
    add("nodeunit.run", Role::Operator, &NodeUnitMethods::run);
    const QString name = QStringLiteral("name");
    const QString id = QStringLiteral("id");
    addCollection(methods, QStringLiteral("nodeUnits"), name, &NodeUnitMethods::openUnits);
    addCollection(methods, QStringLiteral("nodeJobs"), id, &NodeUnitMethods::openUnits);
    addCollection(methods, QStringLiteral("nodeProcesses"), id, &NodeUnitMethods::openProcesses);
    addCollection(methods, QStringLiteral("nodeUse"), name, &NodeUnitMethods::openProcesses);
}

void NodeUnitMethods::addCollection(
    rpc::Methods &methods, const QString &name, const QString &keyField, Open open)
{
    methods.addAskedCollection(
        name,
        [this, name, keyField, open](const QCborMap &params, const rpc::CollectionDone &done) {
            const QString node = params.value(QLatin1String("node")).toString();
            if (node.isEmpty() || node == m_setup.machineId)
                (this->*open)(name, params, done);
            else
                m_relay(node, name, params, keyField, done);
        });
}

void NodeUnitMethods::openProcesses(
    const QString &collection, const QCborMap &params, const rpc::CollectionDone &done)
{
    m_processFeeds.removeIf([](const auto &feed) { return feed.value().expired(); });
    const QString unit = params.value(QLatin1String("unit")).toString();
    auto feed = m_processFeeds.value(unit).lock();
    if (!feed) {
        feed = std::make_shared<ProcessFeed>(m_setup.engine, m_clock, unit);
        m_processFeeds.insert(unit, feed);
    }
    feed->whenReady([feed, collection, done](const Result<void> &ready) {
        if (!ready)
            return done(fail(ready.error()));
        rpc::LiveCollection *rows = &feed->processes();
        if (collection == QLatin1String("nodeUse"))
            rows = &feed->use();
        done(rpc::CollectionPtr(feed, rows));
    });
}

void NodeUnitMethods::openUnits(
    const QString &collection, const QCborMap &, const rpc::CollectionDone &done)
{
    auto feed = m_feed.lock();
    if (!feed) {
        feed = std::make_shared<NodeUnitsFeed>(m_setup.engine, m_clock);
        m_feed = feed;
    }
    feed->whenReady([feed, collection, done](const Result<void> &ready) {
        if (!ready)
            return done(fail(ready.error()));
        rpc::LiveCollection *rows = &feed->units();
        if (collection == QLatin1String("nodeJobs"))
            rows = &feed->jobs();
        done(rpc::CollectionPtr(feed, rows)); // who watches the rows holds the feed
    });
}

std::shared_ptr<EngineBus> NodeUnitMethods::bus()
{
    auto out = m_bus.lock();
    if (!out || !out->isOpen()) {
        out = std::make_shared<EngineBus>(m_setup.engine);
        out->open();
        m_bus = out;
    }
    return out;
}

void NodeUnitMethods::status(const CallPtr &call)
{
    const auto engine = bus();
    const QString unit = nameOf(call);
    const Moment now{m_clock.wallUs(), m_clock.monotonicMs() * 1000};
    const auto told = [folder = m_setup.journalFolder, unit, now,
                       call](const QVariantMap &properties, const Result<QVariantList> &processes) {
        NodeUnit row;
        row.name = properties.value(QStringLiteral("Id"), unit).toString();
        apply(row, properties, now);
        const UseMeter::Rows use = useOf(row.name, properties, processes, now);
        call->reply(QCborMap{
            {QStringLiteral("unit"), codec::toCbor(row)},
            {QStringLiteral("properties"), textsOf(properties)},
            {QStringLiteral("processes"), codec::listToCbor(use.processes)},
            {QStringLiteral("use"), codec::toCbor(use.units.first())},
            {QStringLiteral("lines"),
             codec::listToCbor(JournalReader::lastLines(folder, row.name, kStatusLines))}});
    };
    readProperties(engine, unit, [engine, unit, call, told](const Result<QVariantMap> &properties) {
        if (!properties)
            return call->reply(fail(properties.error()));
        engine->manager(
            QStringLiteral("GetUnitProcesses"), {unit},
            [engine, told, all = *properties](const Result<QVariantList> &processes) {
                told(all, processes);
            });
    });
}

void NodeUnitMethods::links(const CallPtr &call)
{
    const QCborArray names = call->params().value(QLatin1String("names")).toArray();
    if (names.size() > kMostLinks)
        return call->reply(fail(
            code::limit, QStringLiteral("More than %1 units in one question.").arg(kMostLinks)));
    if (names.isEmpty())
        return call->reply(QCborMap{{QStringLiteral("items"), QCborArray()}});
    const auto engine = bus();
    struct Gathered {
        qsizetype left;
        QList<UnitLinks> found;
    };
    const auto all = std::make_shared<Gathered>(Gathered{names.size(), {}});
    for (const QCborValue &name : names) {
        const QString unit = name.toString();
        engine->properties(
            fleet::unitObjectPath(unit), kUnitInterface,
            [engine, all, unit, call](const Result<QVariantMap> &properties) {
                if (properties)
                    all->found.append(linksOf(unit, *properties));
                else if (properties.error().code == code::nodeUnreachable)
                    call->reply(fail(properties.error()));
                if (--all->left == 0)
                    call->reply(QCborMap{{QStringLiteral("items"), codec::listToCbor(all->found)}});
            });
    }
}

void NodeUnitMethods::act(const CallPtr &call)
{
    const QString verb = call->params().value(QLatin1String("verb")).toString();
    const bool wait = call->params().value(QLatin1String("wait")).toBool();
    const QPointer<QObject> waits =
        nodeunits::act(bus(), verb, nameOf(call), wait, [call](const Result<QCborMap> &result) {
            call->reply(result);
        });
    call->onCancel([waits] {
        if (waits)
            waits->deleteLater();
    });
}

void NodeUnitMethods::cancel(const CallPtr &call)
{
    const auto engine = bus();
    const quint32 job = call->params().value(QLatin1String("job")).toString().toUInt();
    engine->manager(
        QStringLiteral("CancelJob"), {job}, [engine, call](const Result<QVariantList> &answer) {
            call->reply(answer ? Result<QCborMap>(QCborMap()) : fail(answer.error()));
        });
}

void NodeUnitMethods::kill(const CallPtr &call)
{
    const QCborMap &params = call->params();
    const auto text = [&params](const char *name) {
        return params.value(QLatin1String(name)).toString();
    };
    const auto pid = quint32(params.value(QLatin1String("pid")).toInteger());
    nodeunits::kill(
        bus(), {nameOf(call), text("signal"), pid, text("whom")}, [call](const Result<void> &sent) {
            call->reply(sent ? Result<QCborMap>(QCborMap()) : fail(sent.error()));
        });
}

/// The folder where an administrator's unit files are; without one the call fails.
void NodeUnitMethods::withFolder(
    const std::shared_ptr<EngineBus> &engine, const CallPtr &call, const Folder &use)
{
    engine->properties(
        kRoot, kManagerInterface, [engine, call, use](const Result<QVariantMap> &properties) {
            if (!properties)
                return call->reply(fail(properties.error()));
            const QString folder =
                administratorsFolder(properties->value(QStringLiteral("UnitPath")).toStringList());
            if (folder.isEmpty())
                return call->reply(fail(
                    code::unsupported,
                    QStringLiteral("This node's engine has no folder for unit files.")));
            use(folder);
        });
}

void NodeUnitMethods::files(const CallPtr &call)
{
    const auto engine = bus();
    const QString unit = nameOf(call);
    withFolder(engine, call, [engine, unit, call](const QString &folder) {
        readProperties(engine, unit, [unit, call, folder](const Result<QVariantMap> &properties) {
            if (!properties && properties.error().code != code::notFound)
                return call->reply(fail(properties.error()));
            if (!properties ||
                properties->value(QStringLiteral("LoadState")) == QLatin1String("not-found"))
                return call->reply(
                    fail(code::notFound, QStringLiteral("No files found for %1.").arg(unit)));
            const auto all = readTexts(*properties);
            const QString name = properties->value(QStringLiteral("Id"), unit).toString();
            const auto own = readText(overridePath(folder, name));
            const auto full = readText(fullPath(folder, name));
            if (!all || !own || !full)
                return call->reply(fail(!all ? all.error() : !own ? own.error() : full.error()));
            call->reply(QCborMap{
                {QStringLiteral("name"), name},
                {QStringLiteral("files"), codec::listToCbor(*all)},
                {QStringLiteral("override"), codec::toCbor(*own)},
                {QStringLiteral("full"), codec::toCbor(*full)}});
        });
    });
}

void NodeUnitMethods::save(const CallPtr &call)
{
    const auto engine = bus();
    const QString unit = nameOf(call);
    if (!unitfile::isValidName(unit))
        return call->reply(
            fail(code::badInput, QStringLiteral("\"%1\" is no name of a unit.").arg(unit)));
    withFolder(engine, call, [engine, unit, call](const QString &folder) {
        const QCborMap &params = call->params();
        const auto text = [&params](const char *name) {
            return params.value(QLatin1String(name)).toString();
        };
        const bool isFull = params.value(QLatin1String("full")).toBool();
        const QString path = isFull ? fullPath(folder, unit) : overridePath(folder, unit);
        const auto written = writeText(path, text("text"), text("sum"));
        if (!written)
            return call->reply(fail(written.error()));
        const QCborMap answer{{QStringLiteral("file"), codec::toCbor(*written)}};
        if (!params.value(QLatin1String("reload")).toBool())
            return call->reply(answer);
        engine->manager(
            QStringLiteral("Reload"), {}, [engine, call, answer](const Result<QVariantList> &read) {
                call->reply(read ? Result<QCborMap>(answer) : fail(read.error()));
            });
    });
}

void NodeUnitMethods::set(const CallPtr &call)
{
    const auto engine = bus();
    const QString unit = nameOf(call);
    const QCborArray lines = call->params().value(QLatin1String("settings")).toArray();
    const auto settings = settingsOf(unit, QVariant(lines.toVariantList()).toStringList());
    if (!settings)
        return call->reply(fail(settings.error()));
    engine->manager(
        QStringLiteral("SetUnitProperties"),
        {unit, call->params().value(QLatin1String("runtime")).toBool(),
         QVariant::fromValue(*settings)},
        [engine, call](const Result<QVariantList> &done) {
            call->reply(done ? Result<QCborMap>(QCborMap()) : fail(done.error()));
        });
}

void NodeUnitMethods::run(const CallPtr &call)
{
    const auto wish = codec::fromCbor<UnitRun>(call->params());
    if (!wish)
        return call->reply(fail(wish.error()));
    const auto program = programOf(wish->command.value(0));
    if (!program)
        return call->reply(fail(program.error()));
    const QString spare = QStringLiteral("run-r") + QUuid::createUuid().toString(QUuid::Id128);
    const auto plan = planOf(*wish, *program, spare);
    if (!plan)
        return call->reply(fail(plan.error()));
    if (auto stream = call->stream())
        new CommandRun(m_setup.engine, *plan, *wish, std::move(stream), this); // ends itself
}

} // namespace qd::nodeunits
