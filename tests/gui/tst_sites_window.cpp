// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/network/site_map.h"
#include "desk.h"

using namespace qd;
using qd::test::Desk;

class TestSitesWindow : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void linksAreHealthyOnlyWhileTheyAreCurrent()
    {
        Desk desk("mesh");
        QVERIFY(desk.connected());
        desk.stage.go("network");
        QVERIFY(desk.says("Within site node-1: LAN, 0.42 ms"));
        QVERIFY(desk.says("Between sites node-1 and node-3: direct, 41 ms"));
        QVERIFY(!desk.accessible().contains("Turn the mesh on"));
        desk.client().loseConnection("Connection refused.");
        QVERIFY(desk.says("Between sites node-1 and node-3: no current report"));
    }

    void aLineIsAsGoodAsItsWorstDirection()
    {
        using enum MeshLink::Path;
        const MeshLink forth{.node = "a", .peer = "b", .path = Direct, .roundTripUs = 20'000};
        const auto with = [&forth](const MeshLink &back) {
            return models::arrangeSites(
                       {{.machineId = "a", .name = "a"}, {.machineId = "b", .name = "b"}},
                       {forth, back})
                .lines.value(0)
                .text;
        };
        QCOMPARE(with({.node = "b", .peer = "a", .path = Relayed}), "relayed, 20 ms");
        QCOMPARE(with({.node = "b", .peer = "a", .path = Down}), "partly down");
        QCOMPARE(
            with({.node = "b", .peer = "a", .path = Direct, .stale = true}), "no current report");
        QCOMPARE(with({.node = "b", .peer = "removed", .path = Direct}), "no current report");
    }

    void theMeshIsOfferedWhereThereIsNone()
    {
        Desk desk;
        QVERIFY(desk.connected());
        desk.stage.go("network");
        QVERIFY(desk.says("This cluster has no mesh"));
        desk.click("network.enableMesh");
        QVERIFY(desk.says("The agents restart one at a time"));
        desk.click("askButton");
        QVERIFY(desk.says("The demo cluster cannot change its network"));
    }
};

QD_GUI_TEST_MAIN(TestSitesWindow)
#include "tst_sites_window.moc"
