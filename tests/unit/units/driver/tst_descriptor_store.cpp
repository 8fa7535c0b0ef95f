// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/descriptor_store.h"
#include "shared/os/file_descriptor.h"
#include "tests/support/proof.h"

#include <QTemporaryDir>
#include <fcntl.h>
#include <poll.h>

using namespace qd;

class TestDescriptorStore : public QObject {
    Q_OBJECT
private Q_SLOTS:
    /// A unit's output can close after the unit engine has ended the store.
    void aChangeAfterTheEndStartsNoKeeper()
    {
        const QTemporaryDir directory;
        const QString path = directory.filePath("keeper.sock");
        const QString keeper = qEnvironmentVariable("QD_BUILD_DIR") + "/bin/quarterdeck-keeper";
        units::DescriptorStore store;
        QVERIFY(store.open(path, keeper));
        const FileDescriptor connection(fcntl(store.connection(), F_DUPFD_CLOEXEC, 0));
        store.end();
        pollfd keeperExit{connection.get(), POLLHUP, 0};
        QCOMPARE(poll(&keeperExit, 1, 20'000), 1);

        store.drop("output");
        store.keep("late", {}, connection.get());
        QVERIFY(!QFile::exists(path));
    }
};

QD_TEST_MAIN(TestDescriptorStore)
#include "tst_descriptor_store.moc"
