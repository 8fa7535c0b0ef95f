// SPDX-License-Identifier: GPL-3.0-or-later
// What fleetctl prints of what fleetd answers.
#include "console/cli/fleetctl/commands.h"
#include "shared/formats/codec/codec.h"
#include "tests/support/proof.h"

#include <QJsonDocument>

using namespace qd;
using namespace qd::fleetctl;

namespace {

const QString kOne = QString(32, u'a');
const QString kTwo = QString(32, u'b');

/// Answers by path; what it does not know is not there.
struct Script final : Fleetd {
    QMap<QString, QByteArray> answers;
    explicit Script(QMap<QString, QByteArray> known)
        : answers(std::move(known))
    {
    }
    Result<Reply> ask(const QByteArray &, const QString &path, const QByteArray &) override
    {
        if (answers.contains(path))
            return Reply{200, answers.value(path)};
        return Reply{404, R"({"error":{"code":404,"message":"unit does not exist"}})"};
    }
};

struct Printed {
    int status = 0;
    QString out;
    QString err;
};

Printed runWith(const QMap<QString, QByteArray> &answers, const QString &line)
{
    Printed printed;
    const Streams streams{
        [&](const QString &text) { printed.out += text + u'\n'; },
        [&](const QString &text) { printed.err += text + u'\n'; }};
    printed.status = run(line.split(u' '), streams, [&](const Flags &, Ssh &) -> Result<Cluster> {
        return Cluster{std::make_unique<Script>(answers), nullptr};
    });
    return printed;
}

QByteArray placement()
{
    MachineVerdict able;
    able.machineId = kTwo;
    able.machineName = QStringLiteral("node-2");
    able.load = 1;
    able.memory = qint64(8) << 30;
    able.memoryFree = qint64(3) << 29;
    able.cpu = 4;
    able.cpuFree = 0.5;
    MachineVerdict refuses;
    refuses.machineId = kOne;
    refuses.machineName = QStringLiteral("node-1");
    refuses.load = 12;
    refuses.refusal = QStringLiteral("local Machine metadata insufficient");
    Placement out;
    out.machineId = kOne;
    out.reason = QStringLiteral("On node-1: the only machine.");
    out.bestId = kTwo;
    out.sentence = QStringLiteral("On node-2: the only one of 2 machines.");
    out.machines = {able, refuses};
    return QJsonDocument(codec::toJson(out)).toJson();
}

} // namespace

class TestFleetctlExplain : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void explainSaysWhatEachMachineSays()
    {
        const QMap<QString, QByteArray> answers{
            {QStringLiteral("/explain/hello.service"), placement()},
            {QStringLiteral("/machines"),
             "{\"machines\":[{\"id\":\"" + kTwo.toLatin1() + "\",\"primaryIP\":\"10.0.0.2\"}]}"}};
        const Printed told = runWith(answers, QStringLiteral("explain hello"));
        QCOMPARE(told.err, QString());
        QCOMPARE(told.status, 0);
        QCOMPARE(
            told.out,
            QStringLiteral("On node-1: the only machine.\n"
                           "If it were scheduled now: On node-2: the only one of 2 machines.\n"
                           "NAME\tLOAD\tMEMORY\t\tCPU\tVERDICT\n"
                           "node-2\t1\t1.5 GiB/8.0 GiB\t0.5/4\tbest candidate\n"
                           "node-1\t12\t-\t\t-\tlocal Machine metadata insufficient\n"));
        const Printed short_ = runWith(
            answers, QStringLiteral("explain --no-legend --fields=machine,verdict hello.service"));
        QVERIFY(short_.out.contains(QStringLiteral("\nbbbbbbbb.../10.0.0.2\tbest candidate\n")));
    }

    void aUnitIsGlobalAlsoWhenItSaysSoInQuotes()
    {
        const QMap<QString, QByteArray> answers{
            {QStringLiteral("/units"),
             "{\"units\":[{\"name\":\"log.service\",\"options\":["
             "{\"section\":\"X-Fleet\",\"name\":\"Global\",\"value\":\"\\\"true\\\"\"}]}]}"},
            {QStringLiteral("/machines"), "{}"}};
        const Printed told = runWith(
            answers, QStringLiteral("list-unit-files --no-legend --fields=unit,global,target"));
        QCOMPARE(told.out, QStringLiteral("log.service\ttrue\tglobal\n"));
    }

    void aUnitThatIsNotThereIsNotExplained()
    {
        const Printed told = runWith({}, QStringLiteral("explain none.timer"));
        QCOMPARE(told.status, 1);
        QCOMPARE(
            told.err, QStringLiteral("Error explaining unit none.timer: unit does not exist\n"));
        QCOMPARE(runWith({}, QStringLiteral("explain a b")).status, 1);
    }
};

QD_TEST_MAIN(TestFleetctlExplain)
#include "tst_fleetctl_explain.moc"
