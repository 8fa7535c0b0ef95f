// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/feature_model.h"
#include "console/window/automation/scenes.h"
#include "desk.h"

#include <QQmlComponent>

using namespace qd;
using qd::test::Desk;

/// The model of a feature that ConsoleSession does not know.
class ProbeModel : public models::FeatureModel {
    Q_OBJECT
    Q_PROPERTY(int count MEMBER m_count NOTIFY countChanged)

Q_SIGNALS:
    void countChanged();

protected:
    void setClient(qd::session::Client *client) override
    {
        m_rows = client ? client->subscribe(QStringLiteral("nodes")) : nullptr;
        setRows({});
        if (m_rows)
            connect(m_rows.get(), &qd::session::Subscription::reset, this, &ProbeModel::setRows);
    }

private:
    void setRows(const QList<QCborMap> &rows)
    {
        m_count = int(rows.size());
        Q_EMIT countChanged();
    }

    std::unique_ptr<qd::session::Subscription> m_rows;
    int m_count = 0;
};

class TestWorkspaceRegistry : public QObject {
    Q_OBJECT

    /// Has the same effect as one more entry in Workspaces.qml. Returns the workspace's model.
    static ProbeModel *addProbeWorkspace(Desk &desk)
    {
        auto *registry = desk.window()->findChild<QQuickItem *>(QStringLiteral("workspaces"));
        QQmlComponent component(qmlEngine(registry));
        component.setData(
            R"(import Quarterdeck
               import Probe
               Workspace {
                   id: workspace
                   name: "probe"; title: "Probe"; glyph: "M2 2 h12"; shortcut: "Ctrl+Shift+J"
                   ProbeModel { id: probe; session: workspace.session }
                   UiText { text: probe.count + " probed" }
               })",
            QUrl(QStringLiteral("qrc:/ProbeWorkspace.qml")));
        auto *workspace = qobject_cast<QQuickItem *>(component.createWithInitialProperties(
            {{QStringLiteral("session"), QVariant::fromValue(&desk.session())}}));
        if (!workspace) {
            qWarning("%s", qPrintable(component.errorString()));
            return nullptr;
        }
        workspace->setParent(registry);
        workspace->setParentItem(registry);
        return workspace->findChild<ProbeModel *>();
    }

private Q_SLOTS:
    void initTestCase() { qmlRegisterType<ProbeModel>("Probe", 1, 0, "ProbeModel"); }
    void init() { QTest::failOnWarning(QRegularExpression(QStringLiteral("qrc:.*"))); }

    void namesAndReleasedShortcutsOpenWorkspaces()
    {
        const QByteArrayList names{"nodes",   "units", "raft",     "store",   "script",
                                   "journal", "fleet", "services", "terminal"};
        Desk desk;
        QVERIFY(desk.connected());
        for (int i = 0; i < names.size(); ++i) {
            desk.press(Qt::Key(Qt::Key_1 + i), Qt::ControlModifier);
            QVERIFY2(desk.isShown(names.at(i).constData()), names.at(i).constData());
        }
        for (const QByteArray &name : names) {
            desk.stage.go(QString::fromLatin1(name));
            QVERIFY2(desk.isShown(name.constData()), name.constData());
        }
        QTest::ignoreMessage(
            QtWarningMsg, QRegularExpression(QStringLiteral("Unknown workspace \"typo\"")));
        desk.stage.go(QStringLiteral("typo"));
        QVERIFY(desk.isShown("terminal"));
    }

    void oneEntryRegistersAWorkspace()
    {
        Desk desk;
        QVERIFY(desk.connected());
        QVERIFY(!desk.accessible().contains(QLatin1String("Probe")));
        QVERIFY(addProbeWorkspace(desk));
        QVERIFY(desk.says(QStringLiteral("Probe"))); // in the sidebar
        QVERIFY(!desk.isShown("probe"));

        desk.press(Qt::Key_J, Qt::ControlModifier | Qt::ShiftModifier);
        QVERIFY(desk.says(QStringLiteral("3 probed")));

        desk.stage.go(QStringLiteral("nodes"));
        desk.press(Qt::Key_K, Qt::ControlModifier);
        QVERIFY(desk.item("paletteField"));
        desk.type(QStringLiteral("go to probe\n"));
        QTRY_VERIFY(desk.isShown("probe"));
        QTRY_VERIFY(!desk.isShown("paletteField"));

        desk.stage.go(QStringLiteral("nodes"));
        const window::Scene scene = window::allScenes(desk.stage.workspaces()).constLast();
        QCOMPARE(scene.name, QStringLiteral("probe"));
        scene.arrange(desk.stage, desk.connector);
        QVERIFY(desk.isShown("probe"));

        desk.press(Qt::Key_Question);
        QVERIFY(desk.says(QStringLiteral("Keys of Probe")));
        QVERIFY(desk.says(QStringLiteral("Go to Probe")));
    }

    void aFeatureModelFollowsTheSession()
    {
        Desk desk;
        ProbeModel *model = addProbeWorkspace(desk);
        QVERIFY(model);
        for (int round = 0; round < 2; ++round) {
            desk.session().disconnectFrom();
            QCOMPARE(model->property("count").toInt(), 0);
            QVERIFY(desk.connected());
            QTRY_COMPARE(model->property("count").toInt(), 3);
        }
        Q_EMIT model->failed(QStringLiteral("Probe failed"), QStringLiteral("Timed out"));
        QVERIFY(desk.says(QStringLiteral("Probe failed")));
    }
};

QD_GUI_TEST_MAIN(TestWorkspaceRegistry)
#include "tst_workspace_registry.moc"
