// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/node_unit_methods.h"

#include "agent/host/journal/journal_reader.h"
#include "agent/host/nodeunits/command_run.h"
#include "agent/host/nodeunits/unit_act.h"
#include "agent/host/nodeunits/unit_kill.h"
#include "agent/host/nodeunits/unit_properties.h"
#include "agent/host/nodeunits/unit_texts.h"
#include "agent/host/systemd/private_files.h"
#include "shared/formats/unitfile/unit_name.h"

#include "shared/base/invalid.h"
#include <QFile>
#include <QStandardPaths>
#include <QUuid>

namespace qd::nodeunits {

namespace {

using rpc::CallPtr;

constexpr int kStatusLines = 10;
/// As many as an answer's frame holds for sure.
constexpr int kMostLinks = 200;
const QString kUnitInterface = QStringLiteral("org.freedesktop.systemd1.Unit");
const QString kManagerInterface = QStringLiteral("org.freedesktop.systemd1.Manager");
const QString kRoot = QStringLiteral("/org/freedesktop/systemd1");

/// An operator can run commands as root, so only a viewer is bound by file modes.
bool isViewer(const rpc::Caller &caller)
{
    return caller.role < security::Role::Operator;
}

Result<void> checkReadable(const QList<UnitText> &files, const rpc::Caller &caller)
{
    for (const UnitText &file : files) {
        if (isViewer(caller) && !file.sum.isEmpty() && !fleet::isWorldReadable(file.path))
            return fail(
                code::denied,
                QStringLiteral(
                    "Cannot read %1: it is not world-readable, so it needs the role operator.")
                    .arg(file.path));
    }
    return {};
}

/// Whether the saved text starts from a file that is not world-readable: the link at `path`, or
/// the unit file that a full copy overrides.
bool copiesPrivateFile(const QString &path, bool full, const Result<QVariantMap> &properties)
{
    const QString fragment = full && properties
                                 ? properties->value(QStringLiteral("FragmentPath")).toString()
                                 : QString();
    const auto isPrivate = [](const QString &file) {
        return QFile::exists(file) && !fleet::isWorldReadable(file);
    };
    return isPrivate(path) || isPrivate(fragment);
}

QMap<QString, QString> textsOf(const QVariantMap &properties, const rpc::Caller &caller)
{
    QMap<QString, QString> out;
    for (auto it = properties.begin(); it != properties.end(); ++it)
        out.insert(it.key(), propertyLine(it.value()));
    return isViewer(caller) ? fleet::propertiesForViewer(out) : out;
}

bool isUnknownUnit(const Error &error)
{
    return error.code == code::notFound || error.code == code::badInput ||
           systemd::errorName(error).endsWith(QLatin1String(".UnknownObject"));
}

/// A command's file, as a unit without a PATH of its own would find it.
Result<QString> programOf(const QString &command)
{
    static const QStringList folders{
        QStringLiteral("/usr/local/sbin"), QStringLiteral("/usr/local/bin"),
        QStringLiteral("/usr/sbin"),       QStringLiteral("/usr/bin"),
        QStringLiteral("/sbin"),           QStringLiteral("/bin"),
        QStringLiteral("/opt/bin")};
    const QString file = QStandardPaths::findExecutable(command, folders);
    if (file.isEmpty())
        return fail(
            code::notFound, QStringLiteral("Program \"%1\" not found on the node.").arg(command));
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

template <class Row>
void NodeUnitMethods::addCollection(
    rpc::Methods &methods, const api::Collection<Row, api::NodeUnitScope> &collection, Open open)
{
    rpc::serveEach(
        methods, collection, [this, collection, open](const auto &scope, const auto &done) {
            if (scope.node.isEmpty() || scope.node == m_setup.machineId)
                (this->*open)(collection.name, scope, done);
            else
                m_relay(scope.node, collection.name, api::toMap(scope), collection.keyField, done);
        });
}

void NodeUnitMethods::addTo(rpc::Methods &methods)
{
    rpc::serve(methods, api::kNodeUnitStatus, this, &NodeUnitMethods::status);
    rpc::serve(methods, api::kNodeUnitLinks, this, &NodeUnitMethods::links);
    rpc::serve(methods, api::kNodeUnitAct, this, &NodeUnitMethods::act);
    rpc::serve(methods, api::kNodeUnitCancel, this, &NodeUnitMethods::cancel);
    rpc::serve(methods, api::kNodeUnitKill, this, &NodeUnitMethods::kill);
    rpc::serve(methods, api::kNodeUnitFiles, this, &NodeUnitMethods::files);
    rpc::serve(methods, api::kNodeUnitSave, this, &NodeUnitMethods::save);
    rpc::serve(methods, api::kNodeUnitSet, this, &NodeUnitMethods::set);
    rpc::serve(methods, api::kNodeUnitRun, this, &NodeUnitMethods::run);
    addCollection(methods, api::kNodeUnits, &NodeUnitMethods::openUnits);
    addCollection(methods, api::kNodeJobs, &NodeUnitMethods::openUnits);
    addCollection(methods, api::kNodeProcesses, &NodeUnitMethods::openProcesses);
    addCollection(methods, api::kNodeUse, &NodeUnitMethods::openProcesses);
}

void NodeUnitMethods::openProcesses(
    const QString &collection, const api::NodeUnitScope &scope, const rpc::CollectionDone &done)
{
    m_processFeeds.removeIf([](const auto &feed) { return feed.value().expired(); });
    const QString unit = scope.unit.value_or(QString());
    auto feed = m_processFeeds.value(unit).lock();
    if (!feed) {
        feed = std::make_shared<ProcessFeed>(m_setup.engine, m_clock, unit);
        m_processFeeds.insert(unit, feed);
    }
    feed->whenReady([feed, collection, done](const Result<void> &ready) {
        if (!ready)
            return done(fail(ready.error()));
        rpc::LiveCollection *rows = &feed->processes();
        if (collection == api::kNodeUse.name)
            rows = &feed->use();
        done(rpc::CollectionPtr(feed, rows));
    });
}

void NodeUnitMethods::openUnits(
    const QString &collection, const api::NodeUnitScope &, const rpc::CollectionDone &done)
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
        if (collection == api::kNodeJobs.name)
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

void NodeUnitMethods::status(const rpc::CallOf<api::kNodeUnitStatus> &call)
{
    const auto engine = bus();
    const QString unit = call->name;
    const Moment now{m_clock.wallUs(), m_clock.monotonicMs() * 1000};
    const auto told = [folder = m_setup.journalFolder, unit, now,
                       call](const QVariantMap &properties, const Result<QVariantList> &processes) {
        NodeUnit row;
        row.name = properties.value(QStringLiteral("Id"), unit).toString();
        apply(row, properties, now);
        const UseMeter::Rows use = useOf(row.name, properties, processes, now);
        call.reply(api::NodeUnitDetails{
            row, textsOf(properties, call.caller()), use.processes, use.units.first(),
            JournalReader::lastLines(folder, row.name, kStatusLines)});
    };
    readProperties(engine, unit, [engine, unit, call, told](const Result<QVariantMap> &properties) {
        if (!properties)
            return call.reply(fail(properties.error()));
        engine->manager(
            QStringLiteral("GetUnitProcesses"), {unit},
            [engine, told, all = *properties](const Result<QVariantList> &processes) {
                told(all, processes);
            });
    });
}

void NodeUnitMethods::links(const rpc::CallOf<api::kNodeUnitLinks> &call)
{
    const QStringList &names = call->names;
    if (names.size() > kMostLinks)
        return call.reply(fail(
            code::limit, QStringLiteral("More than %1 units in one request.").arg(kMostLinks)));
    if (names.isEmpty())
        return call.reply(api::Items<UnitLinks>());
    const auto engine = bus();
    struct Gathered {
        qsizetype left;
        QList<UnitLinks> found;
    };
    const auto all = std::make_shared<Gathered>(Gathered{names.size(), {}});
    for (const QString &unit : names) {
        engine->properties(
            fleet::unitObjectPath(unit), kUnitInterface,
            [engine, all, unit, call](const Result<QVariantMap> &properties) {
                if (properties)
                    all->found.append(linksOf(unit, *properties));
                else if (!isUnknownUnit(properties.error()))
                    call.reply(fail(properties.error()));
                if (--all->left == 0)
                    call.reply(api::Items<UnitLinks>{all->found});
            });
    }
}

void NodeUnitMethods::act(const rpc::CallOf<api::kNodeUnitAct> &call)
{
    const QPointer<QObject> waits = nodeunits::act(
        bus(), call->verb, call->name, call->wait, [call](const Result<QCborMap> &result) {
            call.reply(result.and_then(api::fromCbor<api::UnitActionResult>));
        });
    call.raw()->onCancel([waits] {
        if (waits)
            waits->deleteLater();
    });
}

void NodeUnitMethods::cancel(const rpc::CallOf<api::kNodeUnitCancel> &call)
{
    const auto engine = bus();
    const quint32 job = call->job.toUInt();
    engine->manager(
        QStringLiteral("CancelJob"), {job}, [engine, call](const Result<QVariantList> &answer) {
            call.reply(answer ? Result<void>() : fail(answer.error()));
        });
}

void NodeUnitMethods::kill(const rpc::CallOf<api::kNodeUnitKill> &call)
{
    nodeunits::kill(
        bus(), {call->name, call->signal, quint32(call->pid), call->whom.value_or(QString())},
        call);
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
                    QStringLiteral("This node's unit engine has no directory for unit files.")));
            use(folder);
        });
}

void NodeUnitMethods::files(const rpc::CallOf<api::kNodeUnitFiles> &call)
{
    const auto engine = bus();
    const QString unit = call->name;
    withFolder(engine, call.raw(), [engine, unit, call](const QString &folder) {
        readProperties(engine, unit, [unit, call, folder](const Result<QVariantMap> &properties) {
            if (!properties && properties.error().code != code::notFound)
                return call.reply(fail(properties.error()));
            if (!properties ||
                properties->value(QStringLiteral("LoadState")) == QLatin1String("not-found"))
                return call.reply(
                    fail(code::notFound, QStringLiteral("No files found for %1.").arg(unit)));
            const auto all = readTexts(*properties);
            const QString name = properties->value(QStringLiteral("Id"), unit).toString();
            const auto own = readText(overridePath(folder, name));
            const auto full = readText(fullPath(folder, name));
            if (!all || !own || !full)
                return call.reply(fail(!all ? all.error() : !own ? own.error() : full.error()));
            if (const auto may = checkReadable(*all + QList{*own, *full}, call.caller()); !may)
                return call.reply(fail(may.error()));
            call.reply(api::UnitFiles{name, *all, *own, *full});
        });
    });
}

void NodeUnitMethods::save(const rpc::CallOf<api::kNodeUnitSave> &call)
{
    const auto engine = bus();
    const QString unit = call->name;
    if (!unitfile::isValidName(unit))
        return call.reply(invalid(QStringLiteral("Invalid unit name \"%1\".").arg(unit)));
    withFolder(engine, call.raw(), [engine, unit, call](const QString &folder) {
        readProperties(
            engine, unit, [engine, unit, call, folder](const Result<QVariantMap> &properties) {
                const QString path =
                    call->full ? fullPath(folder, unit) : overridePath(folder, unit);
                const auto written = writeText(
                    path, call->text, call->sum, copiesPrivateFile(path, call->full, properties));
                if (!written)
                    return call.reply(fail(written.error()));
                const api::SavedFile answer{*written};
                if (!call->reload)
                    return call.reply(answer);
                engine->manager(
                    QStringLiteral("Reload"), {},
                    [engine, call, answer](const Result<QVariantList> &read) {
                        call.reply(read ? Result<api::SavedFile>(answer) : fail(read.error()));
                    });
            });
    });
}

void NodeUnitMethods::set(const rpc::CallOf<api::kNodeUnitSet> &call)
{
    const auto engine = bus();
    const QString unit = call->name;
    const auto settings = settingsOf(unit, call->settings);
    if (!settings)
        return call.reply(fail(settings.error()));
    engine->manager(
        QStringLiteral("SetUnitProperties"), {unit, call->runtime, QVariant::fromValue(*settings)},
        [engine, call](const Result<QVariantList> &done) {
            call.reply(done ? Result<void>() : fail(done.error()));
        });
}

void NodeUnitMethods::run(const rpc::CallOf<api::kNodeUnitRun> &call)
{
    const auto program = programOf(call->command.value(0));
    if (!program)
        return call.reply(fail(program.error()));
    const QString spare = QStringLiteral("run-r") + QUuid::createUuid().toString(QUuid::Id128);
    const auto plan = planOf(call.request(), *program, spare);
    if (!plan)
        return call.reply(fail(plan.error()));
    if (auto stream = call.raw()->stream())
        new CommandRun(
            m_setup.engine, *plan, call.request(), std::move(stream), this); // ends itself
}

} // namespace qd::nodeunits
