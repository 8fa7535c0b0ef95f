// SPDX-License-Identifier: GPL-3.0-or-later
// etcd's API over the store of a cluster of one, in one small process: for profiling it.
#include "agent/store/etcd_api/service.h"
#include "tests/support/single_store.h"

#include <QCoreApplication>

int main(int argc, char **argv)
{
    QCoreApplication app(argc, argv);
    if (argc != 4 && argc != 5) {
        fprintf(stderr, "usage: qd-serve-etcd ADDRESS PORT FOLDER [ENTRIES BETWEEN SNAPSHOTS]\n");
        return 2;
    }
    qd::test::SingleStore store(
        QString::fromLocal8Bit(argv[3]), argc == 5 ? QByteArray(argv[4]).toULongLong() : 10'000);
    store.clientUrl = QStringLiteral("http://%1:%2")
                          .arg(QString::fromLatin1(argv[1]), QString::fromLatin1(argv[2]));
    qd::etcd::Service service(
        {QHostAddress(QString::fromLatin1(argv[1])), QByteArray(argv[2]).toUShort()},
        {store.store(), store.store()}, store, store);
    if (const auto started = service.start(); !started) {
        fprintf(stderr, "%s\n", qPrintable(started.error().text()));
        return 1;
    }
    return QCoreApplication::exec();
}
