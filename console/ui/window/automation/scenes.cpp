// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/automation/scene_parts.h"
#include "shared/base/json_text.h"

#include <QDir>
#include <algorithm>

namespace qd::window {

Scene at(
    const QString &name, const QString &kind, const QString &workspace, const QStringList &acts)
{
    return {
        name, kind, [workspace](Stage &stage, demo::DemoConnector &) { stage.go(workspace); },
        acts};
}

Scene lost(const char *name, const char *workspace)
{
    return {
        QString::fromLatin1(name),
        QStringLiteral("normal"),
        [workspace](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QString::fromLatin1(workspace));
            models::UnitsModel *units = stage.session().units();
            units->setCurrentKey(units->keyAt(0));
            connector.client()->loseConnection(
                QStringLiteral("node-1 (127.0.0.11:7443) closed the connection"));
        },
        {}};
}

namespace {

Scene connecting(const char *name, const QStringList &acts)
{
    return {
        QString::fromLatin1(name), QStringLiteral("offline"), [](Stage &, demo::DemoConnector &) {},
        acts};
}

QStringList pairingWith(const QString &token)
{
    return {
        QStringLiteral("click button Pair with another cluster"),
        QStringLiteral("await Address of a node"),
        QStringLiteral("click field Address of a node"),
        QStringLiteral("type 127.0.0.11"),
        QStringLiteral("key Return"),
        QStringLiteral("type ") + token,
        QStringLiteral("key Return")};
}

Scene refused(const char *name)
{
    return {
        QString::fromLatin1(name),
        QStringLiteral("normal"),
        [](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QStringLiteral("units"));
            stage.session().units()->setCurrentKey(QStringLiteral("hello.service"));
            connector.client()->failNext(
                QStringLiteral("unit.stop"),
                Error{
                    code::noLeader,
                    QStringLiteral("The cluster has no leader now: 1 of 3 voters answers."),
                    {},
                    nullptr});
        },
        {QStringLiteral("click button Stop"), QStringLiteral("await no leader")}};
}

const QStringList kWrongUnit{
    QStringLiteral("key N"),
    QStringLiteral("await field: Unit name"),
    QStringLiteral("type mail.service"),
    QStringLiteral("key Return"),
    QStringLiteral("key Ctrl+A"),
    QStringLiteral("type [Unit]"),
    QStringLiteral("key Return"),
    QStringLiteral("type Description=Outgoing mail"),
    QStringLiteral("key Return"),
    QStringLiteral("key Return"),
    QStringLiteral("type [Service]"),
    QStringLiteral("key Return"),
    QStringLiteral("type ExecStart=postfix start-fg"),
    QStringLiteral("key Return"),
    QStringLiteral("type Restrat=always"),
    QStringLiteral("key Return"),
    QStringLiteral("type RestartSec 2s"),
    QStringLiteral("await line 7")};

Scene nodes(const char *name, const char *kind, int row)
{
    return {
        QString::fromLatin1(name),
        QString::fromLatin1(kind),
        [row](Stage &stage, demo::DemoConnector &) {
            stage.go(QStringLiteral("nodes"));
            models::NodesModel *model = stage.session().nodes();
            model->setCurrentKey(model->keyAt(row));
        },
        {}};
}

Scene units(const char *name, const char *kind, int row)
{
    return {
        QString::fromLatin1(name),
        QString::fromLatin1(kind),
        [row](Stage &stage, demo::DemoConnector &) {
            stage.go(QStringLiteral("units"));
            models::UnitsModel *model = stage.session().units();
            model->setCurrentKey(model->keyAt(row));
        },
        {}};
}

/// Two minutes of a cluster's life, with an election in them.
void live(Stage &stage, demo::DemoConnector &connector, int seconds)
{
    for (int second = 0; second < seconds; ++second) {
        connector.clock().advance(1000);
        connector.client()->tick(second);
        stage.session().raft()->flush();
        if (second == 0) // what was there before is not of this story
            stage.session().raftHistory()->clear();
        stage.session().raftHistory()->sample();
    }
}

Scene raft(const char *name, const char *kind, int seconds)
{
    return {
        QString::fromLatin1(name),
        QString::fromLatin1(kind),
        [seconds](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QStringLiteral("raft"));
            live(stage, connector, seconds);
        },
        {}};
}

Scene store(const char *name, const char *kind, const char *key)
{
    return {
        QString::fromLatin1(name),
        QString::fromLatin1(kind),
        [key](Stage &stage, demo::DemoConnector &) {
            stage.go(QStringLiteral("store"));
            stage.session().store()->goTo(QString::fromLatin1(key));
        },
        {}};
}

/// A key whose value another has changed while it was edited.
Scene conflict(const char *name, const char *kind, const QString &key, const QByteArray &theirs)
{
    return {
        QString::fromLatin1(name),
        QString::fromLatin1(kind),
        [key, theirs](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QStringLiteral("store"));
            stage.session().store()->goTo(key);
            models::StoreDraft *draft = stage.session().storeDraft();
            // Once: what comes after the editor is open is another's change.
            QObject::connect(
                draft, &models::StoreDraft::opened, draft,
                [draft, client = connector.client(), key, theirs] {
                    if (!draft->isOpen() || client->data().store.value(key).value == theirs)
                        return;
                    client->setKey(key, theirs);
                    draft->setText(QStringLiteral("{\"requestsPerSecond\": 400, \"burst\": 60}"));
                    draft->save();
                });
            draft->edit(key);
        },
        {QStringLiteral("await Conflict")}};
}

/// A key that has been written some times, and what is done then.
Scene written(const char *name, const char *kind, const QString &key, const QStringList &acts)
{
    return {
        QString::fromLatin1(name), QString::fromLatin1(kind),
        [key](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QStringLiteral("store"));
            for (const char *value : {"quiet", "Maintenance tonight, 23:00 to 23:30 UTC.", "info"})
                connector.client()->setKey(key, value);
            connector.client()->removeKey(key);
            connector.client()->setKey(key, "Maintenance on Sunday, 02:00 to 04:00 UTC.", 95);
            stage.session().store()->goTo(key);
        },
        acts};
}

Scene watching(const char *name, const char *kind, const char *key)
{
    return {
        QString::fromLatin1(name),
        QString::fromLatin1(kind),
        [key](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QStringLiteral("store"));
            const QString folder = QString::fromLatin1(key);
            stage.session().store()->goTo(folder);
            stage.session().keyWatch()->watch(folder, true);
            for (int i = 0; i < 12; ++i)
                connector.client()->setKey(
                    folder + QStringLiteral("/worker-%1").arg(i % 5),
                    QStringLiteral("127.0.0.1%1:80%2")
                        .arg(i % 3)
                        .arg(i, 2, 10, QLatin1Char('0'))
                        .toUtf8());
            connector.client()->removeKey(folder + QStringLiteral("/worker-3"));
            connector.client()->setKey(
                folder + QLatin1Char('/') + QString(300, QLatin1Char('w')), "long");
        },
        {QStringLiteral("click button Watch")}};
}

Scene member(const char *name, const char *kind, int row, const QStringList &acts)
{
    return {
        QString::fromLatin1(name), QString::fromLatin1(kind),
        [row](Stage &stage, demo::DemoConnector &) {
            stage.go(QStringLiteral("raft"));
            models::RaftModel *model = stage.session().raft();
            model->flush();
            model->setCurrentKey(model->keyAt(row));
        },
        acts};
}

Scene script(const char *name, const char *text)
{
    return {
        QString::fromLatin1(name),
        QStringLiteral("normal"),
        [text](Stage &stage, demo::DemoConnector &) {
            stage.go(QStringLiteral("script"));
            stage.session().script()->setText(QString::fromLatin1(text));
            stage.session().script()->run();
        },
        {}};
}

/// A node's own units: `node` and `row` as they stand in their tables; -1: none is chosen.
Scene ofNode(const char *name, const char *kind, int node, int row, const QStringList &acts = {})
{
    return {
        QString::fromLatin1(name), QString::fromLatin1(kind),
        [node, row](Stage &stage, demo::DemoConnector &) {
            stage.go(QStringLiteral("units"));
            models::NodeEngine *engine = stage.session().engine();
            engine->setNodeId(stage.session().nodes()->keyAt(node));
            models::NodeUnitsModel *model = engine->units();
            if (row >= 0)
                QObject::connect(
                    model, &models::LiveTable::applied, model,
                    [model, row] { model->setCurrentKey(model->keyAt(row)); },
                    Qt::SingleShotConnection);
        },
        acts};
}

/// A drop-in being written, at an option's name.
const QStringList kDropIn{
    QStringLiteral("key F"),
    QStringLiteral("await Current files"),
    QStringLiteral("key Ctrl+End"),
    QStringLiteral("type Environment=LANG=C"),
    QStringLiteral("key Return"),
    QStringLiteral("type Restart"),
    QStringLiteral("await Suggestions")};

/// What a unit uses, after a minute or two.
Scene busy(const char *name, const char *kind, const QStringList &acts)
{
    return {
        QString::fromLatin1(name), QString::fromLatin1(kind),
        [](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QStringLiteral("units"));
            models::NodeEngine *engine = stage.session().engine();
            engine->setNodeId(stage.session().nodes()->keyAt(0));
            QObject::connect(
                engine->units(), &models::LiveTable::applied, engine,
                [engine] { engine->units()->setCurrentKey(QStringLiteral("ssh.service")); },
                Qt::SingleShotConnection);
            QObject::connect(
                engine->activity(), &models::UnitActivity::sampled, connector.client(),
                [engine, client = connector.client()] {
                    // Once: the first sample brings the others.
                    if (engine->activity()->isKnown())
                        QTimer::singleShot(0, client, [client] {
                            if (client->secondsMeasured() == 0)
                                client->measure(100);
                        });
                });
        },
        QStringList{QStringLiteral("key P"), QStringLiteral("await usage from")} + acts};
}

/// A drop-in that somebody else has written meanwhile.
Scene overtaken(const char *name)
{
    Scene out = ofNode(
        name, "normal", 0, 29,
        kDropIn + QStringList{
                      QStringLiteral("key Esc"), QStringLiteral("key Ctrl+S"),
                      QStringLiteral("await changed while")});
    const auto arrange = out.arrange;
    out.arrange = [arrange](Stage &stage, demo::DemoConnector &connector) {
        arrange(stage, connector);
        models::UnitDraft *draft = stage.session().draft();
        QObject::connect(
            draft, &models::UnitDraft::edited, draft, [draft, client = connector.client()] {
                if (draft->isDirty())
                    client->engine().write(
                        draft->path(), QStringLiteral("[Service]\nNice=5\nMemoryMax=512M\n"));
            });
    };
    return out;
}

QList<Scene> nodeUnitScenes()
{
    return {
        ofNode("units-of-node", "normal", 1, -1),
        ofNode("units-of-node-details", "normal", 0, 29),
        ofNode("units-of-node-hostile", "hostile", 0, 40),
        ofNode("units-of-node-lost", "hostile", 1, -1),
        ofNode(
            "units-of-node-stop", "normal", 0, 29,
            {QStringLiteral("key T"), QStringLiteral("await Stop this unit")}),
        ofNode(
            "units-of-node-timers", "normal", 0, -1,
            {QStringLiteral("key V"), QStringLiteral("await fstrim.timer")}),
        ofNode(
            "units-of-node-graph", "normal", 0, 29,
            {QStringLiteral("key V"), QStringLiteral("key V"), QStringLiteral("key V"),
             QStringLiteral("key V"), QStringLiteral("await Pulled in by")}),
        ofNode(
            "units-of-node-graph-wide", "normal", 0, -1,
            {QStringLiteral("key V"), QStringLiteral("key V"), QStringLiteral("key V"),
             QStringLiteral("key V"), QStringLiteral("await Pulled in by"),
             QStringLiteral("key 4")}),
        ofNode(
            "units-of-node-graph-hostile", "hostile", 0, 40,
            {QStringLiteral("key V"), QStringLiteral("key V"), QStringLiteral("key V"),
             QStringLiteral("key V"), QStringLiteral("await Pulled in by")}),
        ofNode(
            "units-of-node-startup", "normal", 0, -1,
            {QStringLiteral("key V"), QStringLiteral("key V"), QStringLiteral("key V"),
             QStringLiteral("key V"), QStringLiteral("key V"),
             QStringLiteral("await started later")}),
        ofNode(
            "units-of-node-startup-hostile", "hostile", 0, 40,
            {QStringLiteral("key V"), QStringLiteral("key V"), QStringLiteral("key V"),
             QStringLiteral("key V"), QStringLiteral("key V"),
             QStringLiteral("await started later"), QStringLiteral("key End"),
             QStringLiteral("key W")}),
        ofNode(
            "units-of-node-sockets", "normal", 0, -1,
            {QStringLiteral("key V"), QStringLiteral("key V"),
             QStringLiteral("await dbus.socket")}),
        ofNode(
            "units-of-node-mounts", "normal", 0, -1,
            {QStringLiteral("key V"), QStringLiteral("key V"), QStringLiteral("key V"),
             QStringLiteral("await /dev/vda1")}),
        busy("units-of-node-use", "normal", {}),
        busy("units-of-node-use-hostile", "hostile", {}),
        busy(
            "units-of-node-kill", "normal",
            {QStringLiteral("key Down"), QStringLiteral("key K"),
             QStringLiteral("await Requests termination")}),
        ofNode("units-of-node-edit", "normal", 0, 29, kDropIn),
        ofNode(
            "units-of-node-review", "normal", 0, 29,
            kDropIn +
                QStringList{
                    QStringLiteral("key Esc"), QStringLiteral("key Ctrl+S"),
                    QStringLiteral("await Review your changes")}),
        overtaken("units-of-node-conflict"),
        ofNode(
            "units-of-node-new", "normal", 0, -1,
            {QStringLiteral("key N"), QStringLiteral("await field: Unit name"),
             QStringLiteral("type web.service")})};
}

QList<Scene> firstScenes()
{
    return {
        {QStringLiteral("hosting"),
         QStringLiteral("offline"),
         [](Stage &stage, demo::DemoConnector &) {
             stage.session().setNotice(QStringLiteral("Starting a local cluster…"));
         },
         {}},
        connecting("connect", {}),
        connecting(
            "pair", {QStringLiteral("click button Pair with another cluster"),
                     QStringLiteral("await Address of a node")}),
        connecting("pair-fingerprint", pairingWith(QStringLiteral("qd1.0123.abcd"))),
        connecting("pair-error", pairingWith(QStringLiteral("not-a-token"))),
        lost("lost-overview", "overview"),
        nodes("nodes-details", "normal", 1),
        nodes("nodes-risks", "normal", 2),
        nodes("nodes-hostile", "hostile", 0),
        units("units-details", "normal", 4),
        units("units-hostile", "hostile", 3),
        units("units-many", "100000", 4242),
        at("unit-editor-errors", "normal", "units", kWrongUnit),
        units("unit-long-name", "hostile", 18),
        refused("unit-refused"),
        lost("lost", "units"),
        lost("lost-nodes", "nodes")};
}

Scene alarmed(const char *name)
{
    return {
        QString::fromLatin1(name),
        QStringLiteral("normal"),
        [](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QStringLiteral("raft"));
            connector.client()->data().raiseAlarms();
            connector.client()->publishRaft();
        },
        {QStringLiteral("await nearly full")}};
}

Scene learner(const char *name)
{
    return {
        QString::fromLatin1(name),
        QStringLiteral("normal"),
        [](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QStringLiteral("raft"));
            RaftStatus &last = connector.client()->data().raft.back();
            last.role = Node::Role::Learner;
            connector.client()->publishRaft();
            stage.session().raft()->flush();
            stage.session().raft()->setCurrentKey(last.nodeId);
        },
        {QStringLiteral("key V"), QStringLiteral("await Promote this member")}};
}

QList<Scene> raftScenes()
{
    return {
        raft("raft-history", "normal", 110),
        raft("raft-election", "normal", 44),
        alarmed("raft-alarms"),
        member(
            "raft-transfer", "normal", 0,
            {QStringLiteral("key T"), QStringLiteral("await Transfer leadership to")}),
        member(
            "raft-restart", "normal", 0,
            {QStringLiteral("key R"), QStringLiteral("await Restart this")}),
        learner("raft-promote"),
        member(
            "raft-remove", "normal", 2,
            {QStringLiteral("key Delete"), QStringLiteral("await The quorum becomes"),
             QStringLiteral("await these volumes is lost: shop/uploads")}),
        lost("lost-raft", "raft")};
}

QList<Scene> storeScenes()
{
    return {
        store("store-json", "normal", "/config/api/limits"),
        store("store-bytes", "normal", "/secrets/blob"),
        store("store-hostile", "hostile", "/<b>markup</b>"),
        store("store-many", "keys:100000", "/load/key-050000"),
        conflict(
            "store-conflict", "normal", QStringLiteral("/config/api/limits"),
            R"({"requestsPerSecond":300,"burst":40,"tenants":["alpha"],"strict":false})"),
        conflict(
            "store-conflict-hostile", "hostile", QStringLiteral("/<b>markup</b>"),
            QByteArray(20'000, 't')),
        written(
            "store-history", "normal", QStringLiteral("/motd"),
            {QStringLiteral("key H"), QStringLiteral("await changes seen")}),
        written(
            "store-history-empty", "normal", QStringLiteral("/motd"),
            {QStringLiteral("key Home"), QStringLiteral("key H"),
             QStringLiteral("await No recent changes")}),
        watching("store-watch", "normal", "/services"),
        written(
            "store-delete", "normal", QStringLiteral("/motd"),
            {QStringLiteral("key Delete"), QStringLiteral("await Delete this key")}),
        at("store-import", "normal", "store",
           {QStringLiteral("key I"), QStringLiteral("await Import keys"),
            QStringLiteral("type /no/such/") + QString(200, QLatin1Char('f')),
            QStringLiteral("key Return"), QStringLiteral("await Cannot read")}),
        lost("lost-store", "store")};
}

QList<Scene> scriptScenes()
{
    return {
        script("script-done", "print('hello');\n"), script("script-running", "while (true) {\n}\n"),
        script(
            "script-error", "const nodes = cluster.nodes();\ntable(nodes);\n// and now:\n"
                            "throw new Error('the API is gone');\n"),
        lost("lost-script", "script")};
}

Scene journalWithoutNode(const char *name)
{
    return {
        QString::fromLatin1(name),
        QStringLiteral("normal"),
        [](Stage &stage, demo::DemoConnector &connector) {
            Node node = connector.client()->data().nodes.back();
            node.state = Node::State::Lost;
            connector.client()->setNode(node);
            stage.go(QStringLiteral("journal"));
        },
        {QStringLiteral("await , unreachable")}};
}

QList<Scene> journalScenes()
{
    return {journalWithoutNode("journal-away"), lost("lost-journal", "journal")};
}

/// The scenes in qml/*/scenes.json. console/README.md describes the format.
QList<Scene> declaredScenes()
{
    QList<Scene> scenes;
    const QDir root(QStringLiteral(":/quarterdeck/scenes"));
    for (const QString &directory : root.entryList(QDir::Dirs, QDir::Name)) {
        QFile file(root.filePath(directory + "/scenes.json"));
        const auto document =
            parseJsonDocument(file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray());
        if (!document) {
            qWarning(
                "Skipping %s: %s", qPrintable(file.fileName()),
                qPrintable(document.error().text()));
            continue;
        }
        const QJsonArray entries = document->array();
        for (const QJsonValue &scene : entries)
            scenes.append(at(
                scene["name"].toString(), scene["data"].toString("normal"),
                scene["workspace"].toString(directory), scene["acts"].toVariant().toStringList()));
    }
    return scenes;
}

} // namespace

QList<Scene> allScenes(const QStringList &workspaces)
{
    QList<Scene> scenes = firstScenes() + nodeUnitScenes() + raftScenes() + storeScenes() +
                          scriptScenes() + journalScenes() + fleetScenes() + serviceScenes() +
                          terminalScenes() + clusterScenes() + declaredScenes();
    for (const QString &name : workspaces) {
        const auto hasName = [&name](const Scene &scene) { return scene.name == name; };
        if (std::none_of(scenes.cbegin(), scenes.cend(), hasName))
            scenes.append(at(name, QStringLiteral("normal"), name));
    }
    return scenes;
}

} // namespace qd::window
