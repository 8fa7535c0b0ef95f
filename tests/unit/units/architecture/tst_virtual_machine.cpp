// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/machine_conditions.h"
#include "shared/os/files.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QTemporaryDir>

namespace {

bool isGuestWith(const QMap<QString, QByteArray> &files)
{
    const QTemporaryDir root;
    for (auto it = files.begin(); it != files.end(); ++it) {
        const QString path = root.filePath(it.key());
        if (!QDir().mkpath(QFileInfo(path).path()) || !qd::appendToFile(path, *it))
            qFatal("cannot write %s", qPrintable(path));
    }
    return qd::units::isVirtualMachine(root.path());
}

} // namespace

class TestVirtualMachine : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void x86HasAFlag()
    {
        QVERIFY(isGuestWith({{"proc/cpuinfo", "processor\t: 0\nflags\t\t: fpu hypervisor\n"}}));
        QVERIFY(!isGuestWith({{"proc/cpuinfo", "processor\t: 0\nflags\t\t: fpu\n"}}));
    }

    void arm64HasADeviceTreeOrSmbios()
    {
        QVERIFY(!isGuestWith({{"proc/cpuinfo", "processor\t: 0\nFeatures\t: fp crc32\n"}}));
        QVERIFY(!isGuestWith({{"proc/device-tree/compatible", "raspberrypi,5-model-b"}}));
        QVERIFY(isGuestWith({{"proc/device-tree/compatible", "linux,dummy-virt"}}));
        QVERIFY(isGuestWith({{"proc/device-tree/hypervisor/compatible", "xen,xen"}}));
        const QString path = "sys/firmware/dmi/entries/0-0/raw";
        const auto bios = [](char length, char flags) {
            return QByteArray(1, 0) + length + QByteArray(17, 0) + flags;
        };
        QVERIFY(isGuestWith({{path, bios(0x18, 0x1c)}}));
        QVERIFY(!isGuestWith({{path, bios(0x18, 0x0c)}}));
        QVERIFY(!isGuestWith({{path, bios(0x12, 0x1c)}})); // the byte belongs to a string
    }
};

QD_TEST_MAIN(TestVirtualMachine)
#include "tst_virtual_machine.moc"
