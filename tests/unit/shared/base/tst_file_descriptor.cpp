// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/file_descriptor.h"
#include "tests/support/proof.h"

#include <fcntl.h>

using namespace qd;

namespace {

int openNull()
{
    return ::open("/dev/null", O_RDONLY | O_CLOEXEC);
}

bool isOpen(int fd)
{
    return fcntl(fd, F_GETFD) >= 0;
}

} // namespace

class TestFileDescriptor : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void negativeIsInvalid()
    {
        QVERIFY(!FileDescriptor().isValid());
        QCOMPARE(FileDescriptor(-2).get(), -1);
    }
    void closesOnDestructionUnlessReleased()
    {
        const int fd = FileDescriptor(openNull()).release();
        QVERIFY(isOpen(fd));
        QVERIFY(FileDescriptor(fd).isValid());
        QVERIFY(!isOpen(fd));
    }
    void moveTransfersOwnership()
    {
        const int first = openNull();
        const int second = openNull();
        FileDescriptor target(first);
        {
            FileDescriptor source(second);
            FileDescriptor moved(std::move(source));
            target = std::move(moved);
        }
        QVERIFY(!isOpen(first));
        QVERIFY(isOpen(second));
        target.reset();
        QVERIFY(!target.isValid());
        QVERIFY(!isOpen(second));
    }
};

QD_TEST_MAIN(TestFileDescriptor)
#include "tst_file_descriptor.moc"
