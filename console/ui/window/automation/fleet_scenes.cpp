// SPDX-License-Identifier: GPL-3.0-or-later
// The views of what runs across the machines: fleet's units, registered services, shells.
#include "console/ui/terminal/shell_list.h"
#include "console/ui/window/automation/scene_parts.h"

namespace qd::window {
namespace {

/// `card`: -1: none is chosen.
Scene board(const char *name, const char *kind, int card, const QStringList &acts = {})
{
    return {
        QString::fromLatin1(name), QString::fromLatin1(kind),
        [card](Stage &stage, demo::DemoConnector &) {
            stage.go(QStringLiteral("fleet"));
            models::FleetBoard *model = stage.session().fleet()->board();
            model->setCurrentKey(model->keyAt(card));
        },
        acts};
}

Scene placement(const char *name, const char *kind, const QString &unit)
{
    return {
        QString::fromLatin1(name),
        QString::fromLatin1(kind),
        [unit](Stage &stage, demo::DemoConnector &) {
            stage.go(QStringLiteral("fleet"));
            stage.session().fleet()->placement()->setUnit(unit);
        },
        {QStringLiteral("await eligible")}};
}

const QString kGlobal = QStringLiteral("log-shipper.service");

/// A global unit has another text, and its rollout is offered.
Scene rolledOut(const char *name, const QStringList &more)
{
    const QStringList acts{QStringLiteral("key E"),        QStringLiteral("await Replace"),
                           QStringLiteral("key Ctrl+End"), QStringLiteral("type # mended"),
                           QStringLiteral("key Ctrl+S"),   QStringLiteral("await Roll out")};
    return {
        QString::fromLatin1(name), QStringLiteral("normal"),
        [](Stage &stage, demo::DemoConnector &) {
            stage.go(QStringLiteral("units"));
            stage.session().units()->setCurrentKey(kGlobal);
        },
        acts + more};
}

/// A node is being drained, or a unit replaced, and some of it is done.
Scene working(
    const char *name, const char *kind, int steps, const QString &unit = {}, int canary = 0)
{
    return {
        QString::fromLatin1(name),
        QString::fromLatin1(kind),
        [steps, unit, canary](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QStringLiteral("fleet"));
            const bool isDrain = unit.isEmpty();
            const QString id = isDrain ? connector.client()->data().nodes.at(0).id : unit;
            models::TaskPlan *plan = stage.session().fleet()->plan();
            QObject::connect(plan, &models::TaskPlan::changed, plan, [plan, canary] {
                plan->begin(600, 1, 0, canary);
            });
            QObject::connect(
                plan, &models::TaskPlan::begun, connector.client(),
                [client = connector.client(), id, steps] {
                    for (int i = 0; i < steps; ++i)
                        client->workOn(id);
                });
            plan->ask(isDrain ? QStringLiteral("drain") : QStringLiteral("rollout"), id, {});
        },
        {unit.isEmpty() ? QStringLiteral("await Moving") : QStringLiteral("await New version")}};
}

} // namespace

QList<Scene> fleetScenes()
{
    return {
        board("fleet", "normal", -1),
        board("fleet-node", "normal", 3),
        board("fleet-waiting", "normal", 0),
        board("fleet-templates", "normal", -1, {QStringLiteral("key Shift+G")}),
        board("fleet-many", "fleet:1000", -1),
        board(
            "fleet-many-filter", "fleet:1000", -1,
            {QStringLiteral("key /"), QStringLiteral("type failed")}),
        board(
            "fleet-many-templates", "fleet:1000", -1,
            {QStringLiteral("key Shift+G"), QStringLiteral("key Down")}),
        placement("fleet-why", "normal", QStringLiteral("api@3.service")),
        placement("fleet-why-nowhere", "normal", QStringLiteral("gpu-train.service")),
        placement("fleet-why-many", "fleet:1000", QStringLiteral("web@0417.service")),
        placement("fleet-why-hostile", "hostile", QStringLiteral("🚀🚀🚀.service")),
        board(
            "fleet-plan", "normal", 2,
            {QStringLiteral("click button Drain"), QStringLiteral("await Units to move")}),
        board(
            "fleet-plan-rebalance", "normal", -1,
            {QStringLiteral("key B"), QStringLiteral("await Units to move")}),
        board(
            "fleet-plan-hostile", "hostile", 2,
            {QStringLiteral("key B"), QStringLiteral("await Units to move")}),
        board(
            "fleet-plan-many", "fleet:1000", -1,
            {QStringLiteral("key B"), QStringLiteral("await Units to move")}),
        working("fleet-drain", "normal", 4),
        working("fleet-drain-many", "fleet:1000", 3),
        working("fleet-drain-hostile", "hostile", 3),
        rolledOut("fleet-rollout-review", {}),
        rolledOut(
            "fleet-rollout-plan",
            {QStringLiteral("click button Roll out"), QStringLiteral("await Nodes to update")}),
        working("fleet-rollout", "normal", 2, kGlobal),
        working("fleet-rollout-canary", "normal", 2, QStringLiteral("api@.service"), 1),
        working("fleet-rollout-many", "fleet:1000", 40, QStringLiteral("web@.service")),
        board(
            "fleet-no-match", "normal", -1,
            {QStringLiteral("key /"), QStringLiteral("type nothing like it")}),
        board("fleet-hostile", "hostile", 3),
        lost("lost-fleet", "fleet")};
}

namespace {

/// Five minutes of servers and their sidekicks: one of them comes and goes, one has gone.
Scene registered(const char *name, const char *kind, const QString &folder, int row)
{
    return {
        QString::fromLatin1(name),
        QString::fromLatin1(kind),
        [folder, row](Stage &stage, demo::DemoConnector &connector) {
            stage.go(QStringLiteral("services"));
            models::ServiceBoard *board = stage.session().services();
            board->setFolder(folder);
            for (int second = 0; second < 320; ++second) {
                connector.clock().advance(1000);
                for (int server = 0; server < 4; ++server) {
                    const QString key = folder + QStringLiteral("/127.0.0.1%1").arg(server + 1);
                    const QString record =
                        QStringLiteral(
                            R"({"host": "node-%1", "ipv4_addr": "127.0.0.1%1", "port": "808%1"})")
                            .arg(server + 1);
                    const bool isDown =
                        (server == 1 && second % 150 > 100) || (server == 3 && second > 200);
                    if (second % 20 == server * 3 && !isDown)
                        connector.client()->setKey(key, record.toUtf8(), 30);
                    if (second % 20 == server * 3 && isDown &&
                        connector.client()->data().store.contains(key))
                        connector.client()->removeKey(key);
                }
                board->tick();
            }
            board->setCurrentKey(board->keyAt(row));
        },
        {}};
}

} // namespace

QList<Scene> serviceScenes()
{
    return {
        registered("services", "normal", QStringLiteral("/services/apache"), -1),
        registered("services-details", "normal", QStringLiteral("/services/apache"), 1),
        registered(
            "services-hostile", "hostile",
            QStringLiteral("/<b>markup</b>") + QString(300, QLatin1Char('s')), 0),
        lost("lost-services", "services")};
}

namespace {

/// What a shell may show: colours by name, of the 256 and exact ones, wide letters, frames.
QByteArray colourful()
{
    QByteArray out(
        "\x1b[1;32mcore@node-2\x1b[0m:\x1b[1;34m~\x1b[0m$ ls --color\r\n"
        "\x1b[1;34mbackups\x1b[0m  \x1b[1;32mdeploy.sh\x1b[0m  \x1b[1;36mcurrent\x1b[0m  "
        "\x1b[1;31mdata.tar.gz\x1b[0m  \x1b[1;35mphoto.png\x1b[0m  notes.txt  数据库  🚀\r\n\r\n");
    for (int colour = 0; colour < 16; ++colour)
        out += "\x1b[38;5;" + QByteArray::number(colour) + "mcolour\x1b[0m ";
    out += "\r\n";
    for (int colour = 0; colour < 16; ++colour)
        out += "\x1b[48;5;" + QByteArray::number(colour) + "m white \x1b[0m ";
    out += "\r\n\r\n";
    for (int colour = 16; colour < 232; ++colour)
        out += "\x1b[48;5;" + QByteArray::number(colour) + "m \x1b[0m" +
               ((colour - 15) % 72 == 0 ? "\r\n" : "");
    for (int step = 0; step < 72; ++step)
        out += "\x1b[48;2;" + QByteArray::number(step * 3) + ";80;" +
               QByteArray::number(255 - step * 3) + "m \x1b[0m";
    return out +
           "\r\n\r\n┌─────────┬──────────┐\r\n│ \x1b[1mbold\x1b[0m    │ "
           "\x1b[3mitalic\x1b[0m   │\r\n│ \x1b[4munder\x1b[0m   │ \x1b[7mreversed\x1b[0m │\r\n"
           "└─────────┴──────────┘\r\n\r\n\x1b[1;32mcore@node-2\x1b[0m:\x1b[1;34m~\x1b[0m$ ";
}

Scene shell(const char *name, const char *kind, const QByteArray &bytes, const QStringList &acts)
{
    return {
        QString::fromLatin1(name), QString::fromLatin1(kind),
        [bytes](Stage &stage, demo::DemoConnector &) {
            stage.shells().setProperty("user", QStringLiteral("core"));
            stage.go(QStringLiteral("terminal"));
            auto *const tabs = stage.item("terminal")->findChild<terminal::ShellList *>();
            tabs->addSsh(QStringLiteral("127.0.0.11"), QStringLiteral("node-1"))->replay("$ ");
            auto *const one = tabs->addSsh(QStringLiteral("127.0.0.12"), QStringLiteral("node-2"));
            // Once the view has said how large it is.
            QTimer::singleShot(200, one, [one, bytes] { one->replay(bytes); });
        },
        acts};
}

} // namespace

QList<Scene> terminalScenes()
{
    return {
        shell("terminal", "normal", colourful(), {}),
        shell(
            "terminal-hostile", "hostile",
            "\x1b]0;" + QByteArray(500, 't') + "\x07" + QByteArray(3000, 'x') +
                "\x1b[999;999H<b>end</b>",
            {})};
}

} // namespace qd::window
