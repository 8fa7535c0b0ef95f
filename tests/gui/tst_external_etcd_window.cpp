// SPDX-License-Identifier: GPL-3.0-or-later
#include "desk.h"

using qd::test::Desk;

class TestExternalEtcdWindow : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theRaftWorkspaceShowsEtcdsMembers()
    {
        Desk desk;
        QVERIFY(desk.connected("raft"));
        QVERIFY(desk.item("membersPanel"));
        QVERIFY(!desk.isShown("etcdPanel"));
        const auto publish = [&desk](const QList<qd::EtcdMember> &members) {
            for (qd::RaftStatus &row : desk.client().data().raft) {
                row.etcdPrefix = QStringLiteral("/site/");
                row.etcdMembers = members;
            }
            desk.client().publishRaft();
        };
        const qd::EtcdMember leader{"a1",     "etcd-a", "http://a:1", "leader",
                                    "3.4.23", 7,        1234,         2048};
        const qd::EtcdMember down{"b2", "etcd-b", "http://b:1", "unreachable"};
        publish({leader, down});
        QVERIFY(desk.says("etcd-a, leader, http://a:1, 7, 1,234, 2.0 KiB, 3.4.23"));
        QVERIFY(desk.says("etcd-b, unreachable, http://b:1, –, –, –, –"));
        QVERIFY(desk.says("etcd leader: etcd-a"));
        QVERIFY(!desk.isShown("logPanel") && !desk.isShown("leaderFigure"));
        publish({down});
        QVERIFY(desk.says("etcd leader: unknown"));
    }
};

QD_GUI_TEST_MAIN(TestExternalEtcdWindow)
#include "tst_external_etcd_window.moc"
