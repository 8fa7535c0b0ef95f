// SPDX-License-Identifier: GPL-3.0-or-later
// What `systemd-run --property` sends, as lines of a unit file.
#include "agent/units/bus/transient_options.h"
#include "tests/support/proof.h"

#include <QTest>
#include <sys/mount.h>

using namespace qd::units::bus;

namespace {

QString text(const char *name, const QVariant &value)
{
    const Setting setting{QString::fromLatin1(name), value};
    const auto options = optionsOf(QStringLiteral("a.service"), setting, {setting});
    if (!options)
        return QStringLiteral("refused");
    QStringList out;
    for (const qd::unitfile::Option &option : *options)
        out.append(option.name + u'=' + option.value);
    return out.join(u' ');
}

QVariant number(qulonglong value)
{
    return QVariant::fromValue<qulonglong>(value);
}

} // namespace

class TestTransientOptions : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void streamsLeadToFiles()
    {
        const QVariant path = QStringLiteral("/run/100%");
        QCOMPARE(text("StandardInputFile", path), "StandardInput=file:/run/100%%");
        QCOMPARE(text("StandardOutputFileToAppend", path), "StandardOutput=append:/run/100%%");
        QCOMPARE(text("StandardErrorFileToTruncate", path), "StandardError=truncate:/run/100%%");
        QCOMPARE(
            text("StandardInputFileDescriptorName", QStringLiteral("x")), "StandardInput=fd:x");
        QCOMPARE(text("StandardOutput", QStringLiteral("journal")), "StandardOutput=journal");
        QCOMPARE(text("StandardOutputFile", QStringLiteral("here")), "refused");
    }
    void setsAreNumbersOrWords()
    {
        QCOMPARE(
            text("CapabilityBoundingSet", number(0x21)),
            "CapabilityBoundingSet=cap_chown cap_kill");
        QCOMPARE(text("CapabilityBoundingSet", number(0)), "CapabilityBoundingSet=");
        QCOMPARE(
            text("AmbientCapabilities", number(0x400)), "AmbientCapabilities=cap_net_bind_service");
        QCOMPARE(
            text("AmbientCapabilities", QStringLiteral("CAP_KILL")),
            "AmbientCapabilities=CAP_KILL");
        QCOMPARE(text("MountFlags", number(MS_SLAVE)), "MountFlags=slave");
    }
    void whatIsCalledLikeACommandIsNone()
    {
        QCOMPARE(text("ExecSearchPath", QStringList{"/opt/bin"}), "ExecSearchPath=/opt/bin");
        QCOMPARE(text("ExecPaths", QStringList{"/usr"}), "ExecPaths=/usr");
        QCOMPARE(text("ExecStart", QStringLiteral("/bin/true")), "refused");
    }
};

QD_TEST_MAIN(TestTransientOptions)
#include "tst_transient_options.moc"
