// SPDX-License-Identifier: GPL-3.0-or-later
// What `systemctl set-property` sends, as lines of a drop-in.
#include "agent/units/bus/resource_settings.h"
#include "tests/support/proof.h"

#include <QTest>

using namespace qd::units::bus;

namespace {

QString text(const char *name, const QVariant &value)
{
    const auto lines = resourceLines({QString::fromLatin1(name), value});
    QStringList out;
    for (const SettingLine &line : lines.value_or(QList<SettingLine>()))
        out.append(line.option + u'=' + line.value);
    return lines ? out.join(u' ') : QStringLiteral("refused");
}

QVariant number(qulonglong value)
{
    return QVariant::fromValue<qulonglong>(value);
}

} // namespace

class TestResourceSettings : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void numbersHaveTheirUnits()
    {
        QCOMPARE(text("CPUWeight", number(200)), "CPUWeight=200");
        QCOMPARE(text("CPUWeight", number(0)), "CPUWeight=idle");
        QCOMPARE(text("CPUWeight", number(~0ULL)), "CPUWeight=");
        QCOMPARE(text("CPUQuotaPerSecUSec", number(205'000)), "CPUQuota=20.50%");
        QCOMPARE(text("CPUQuotaPerSecUSec", number(~0ULL)), "CPUQuota=");
        QCOMPARE(text("CPUQuotaPeriodUSec", number(5000)), "CPUQuotaPeriodSec=5ms");
        QCOMPARE(text("MemoryMax", number(5)), "MemoryMax=5");
        QCOMPARE(text("MemoryMax", number(~0ULL)), "MemoryMax=infinity");
        QCOMPARE(text("TasksMax", number(~0ULL)), "TasksMax=infinity");
        QCOMPARE(text("CPUAccounting", true), "CPUAccounting=yes");
    }
    void sharesAreRoundedToHundredths()
    {
        // systemctl makes 30% of it so.
        const auto share = quint32(quint64(3000) * 0xffffffffULL / 10'000);
        QCOMPARE(text("MemoryMaxScale", share), "MemoryMax=30.00%");
        QCOMPARE(text("TasksMaxScale", share), "TasksMax=30.00%");
        QCOMPARE(text("NothingScale", share), "refused");
    }
    void processorsAreBits()
    {
        QCOMPARE(
            text("AllowedCPUs", QByteArray("\x0b\x01", 2)), "AllowedCPUs= AllowedCPUs=0-1 3 8");
        QCOMPARE(text("AllowedCPUs", QByteArray()), "AllowedCPUs=");
    }
    void whatIsWrongIsRefused()
    {
        QCOMPARE(text("CPUWeight", number(10'001)), "refused");
        QCOMPARE(text("CPUWeight", QStringLiteral("5")), "refused");
        QCOMPARE(text("MemoryMax", number(0)), "refused");
        QCOMPARE(text("DevicePolicy", QStringLiteral("open")), "refused");
        QCOMPARE(text("DisableControllers", QStringList{"cpu", "x"}), "refused");
        QCOMPARE(text("KillMode", QStringLiteral("none")), "refused");
        QCOMPARE(text("DevicePolicy", QStringLiteral("strict")), "DevicePolicy=strict");
        QCOMPARE(text("DisableControllers", QStringList{"cpu", "io"}), "DisableControllers=cpu io");
    }
};

QD_TEST_MAIN(TestResourceSettings)
#include "tst_resource_settings.moc"
