// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/cloudconfig/accounts.h"
#include "agent/host/cloudconfig/preview.h"
#include "shared/base/random.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace qd::cloudconfig;

namespace {

const QByteArray kKeyA = "ssh-ed25519 AAAAC3NzaA a@example";
const QByteArray kKeyB = "ssh-rsa AAAAB3NzaB b@example";
const QByteArray kSha512Hash = "$6$cloudinit$tDjl5lhyJUd8gaR.Ye4pU9IPHCeNPgV2l/"
                               ".6NF1hVUoOd9j5Ipu6fkypqAooxw5h.UvF8Rhqq1SHlQ4.ev8ZN1";

Result<Plan> tryPlan(const QByteArray &body, const NodeFacts &facts = {})
{
    return planUserData("#cloud-config\n" + body, facts);
}

Plan planned(const QByteArray &body, const NodeFacts &facts = {})
{
    const auto plan = tryPlan(body, facts);
    if (!plan)
        QTest::qFail(qPrintable(plan.error().text()), __FILE__, __LINE__);
    return plan.value_or(Plan());
}

QByteArray fileOf(const Plan &plan, const QString &path)
{
    QByteArray out = "(none)";
    for (const FileWrite &file : plan.files)
        out = file.path == path ? file.content : out;
    return out;
}

QString commandsOf(const Plan &plan)
{
    QStringList out;
    for (const UnitCommand &command : plan.commands())
        out.append(command.verb + u' ' + command.unit);
    return out.join(", ");
}

} // namespace

class TestCloudconfigPlan : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void updateSettingsAreMerged()
    {
        QD_PROVES("U26", "U27");
        const QByteArray all =
            "coreos: {update: {reboot-strategy: off, group: a, server: 'http://s'}}";
        QCOMPARE(
            fileOf(planned(all), kUpdateConfPath),
            "GROUP=a\nREBOOT_STRATEGY=off\nSERVER=http://s\n");
        const NodeFacts facts{
            .updateConf = QByteArray("\xef\xbb\xbfGROUP=x\r\n#GROUP=y\r\nSERVER=s\r\n\tGROUP =z")};
        QCOMPARE(
            fileOf(planned("coreos: {update: {group: a}}", facts), kUpdateConfPath),
            "GROUP=a\n#GROUP=y\nSERVER=s\nGROUP=a\n");
        const QByteArray own = "write_files: [{path: /etc/coreos/update.conf, content: A=1}]\n";
        QCOMPARE(
            fileOf(planned(own + "coreos: {update: {group: a}}", facts), kUpdateConfPath),
            "A=1\nGROUP=a\n");
        QVERIFY(!tryPlan(all, {.updateConf = fail(code::io, "unreadable")}));
    }
    void updateSettingsRestartOnlyWhatMayRun()
    {
        const auto commands = [](const QByteArray &coreos) {
            return commandsOf(planned("coreos: {" + coreos + '}'));
        };
        QCOMPARE(commands("update: {reboot-strategy: off}"), "stop locksmithd.service");
        QCOMPARE(
            commands("update: {reboot-strategy: reboot, group: a}"),
            "restart locksmithd.service, restart update-engine.service");
        QCOMPARE(
            commands("update: {group: a}, units: [{name: update-engine.service, mask: on}]"), "");
        QCOMPARE(commands("locksmith: {group: db}"), "restart locksmithd.service");
        QCOMPARE(commands("update: {}"), "");
    }
    void generatedFiles()
    {
        QD_PROVES("U53");
        const Plan plan = planned(
            "hostname: b\nmanage_etc_hosts: localhost\ncoreos:\n  flannel: {interface: eth1}\n"
            "  oem: {id: ami, name: 'A \"$B\"', version-id: 1}\n",
            {.hostName = "a"});
        QCOMPARE(fileOf(plan, "/etc/hosts"), "127.0.0.1 localhost b\n");
        QCOMPARE(fileOf(plan, "/run/flannel/options.env"), "FLANNELD_IFACE=eth1\n");
        QCOMPARE(
            fileOf(plan, "/etc/oem-release"),
            "ID=ami\nVERSION_ID=1\nNAME=\"A \\\"\\$B\\\"\"\nHOME_URL=\"\"\nBUG_REPORT_URL=\"\"\n");
        QVERIFY(!tryPlan("manage_etc_hosts: true"));
    }
    void valuesCannotAddLinesOrFields()
    {
        for (const char *const body :
             {"hostname: \"a\\nb\"", "hostname: a b", "users: [{name: --root}]",
              "users: [{name: \"a\\n\"}]", "users: [{name: a, gecos: 'x:0'}]",
              "users: [{name: a, shell: bash}]", "users: [{name: a, groups: [-r]}]",
              "users: [{name: a, passwd: \"secret\\nroot:x\"}]",
              "coreos: {update: {group: \"a\\nSERVER=b\"}}",
              "coreos: {flannel: {interface: \"a\\nB=c\"}}"}) {
            const auto plan = tryPlan(body);
            QVERIFY2(!plan, body);
            QVERIFY(!plan.error().text().contains("secret"));
        }
        QVERIFY(validate("#cloud-config\nhostname: ip-$private_ipv4\n").isEmpty());
    }
    void ineffectivePartsAreReported_data()
    {
        QTest::addColumn<QString>("body");
        QTest::addColumn<QString>("message");
        const std::pair<const char *, const char *> rows[] = {
            {"runcmd: [ls]", "unrecognized key"},
            {"hostname: a\nhostname: b", "replaces the one in line 2"},
            {"users: [{groups: [sudo]}]", "has no name"},
            {"users: [{name: a, passwd: plain}]", "does not look like a hash"},
            {"ssh_authorized_keys: ['github:a']", "not an SSH public key"},
            {"ssh_authorized_keys: [ssh-rsa ssh-rsa AAAAB]", "not an SSH public key"},
            {"coreos: {oem: {name: a}}", "has no id"},
            {"coreos: {etcd2: {proxy: on}, fleet: {metadata: a=b}}", "runs no fleet units"},
            {"coreos: {etcd: {peers: a}}", "refuses to start"},
            {"coreos: {fleet: {verbosity: 1}}", "no such setting"},
            {"coreos: {locksmith: {endpoint: 'a:2379'}}", "uses its own store"},
            {"coreos: {units: [{name: fleet.socket}]}", "does not have"},
            {"coreos: {units: [{name: fleet.socket, content: ''}]}", "does not have"},
            {"write_files: [{path: /etc/systemd/system/a.service}]", "masks the unit"},
            {R"(coreos: {units: [{name: a.service, )"
             R"(content: "[Service]\nExecStart=docker run -rm a"}]})",
             "use --rm"},
            {"coreos: {units: [{name: a.network, mask: on}]}", "cannot be masked"}};
        for (const auto &[body, message] : rows)
            QTest::newRow(body) << body << message;
    }
    void ineffectivePartsAreReported()
    {
        QFETCH(QString, body);
        QFETCH(QString, message);
        const QList<Finding> findings = planned(body.toUtf8()).findings;
        QCOMPARE(findings.size(), 1);
        QVERIFY2(findings[0].message.contains(message), qPrintable(findings[0].message));
        QVERIFY(findings[0].line >= 2);
    }
    void effectivePartsAreNotReported()
    {
        const Plan plan = planned(
            "users:\n- &a {name: a, shell: /bin/sh}\n- {<<: *a, name: b, groups: ['x, y', z]}\n"
            "coreos:\n  fleet: {etcd_servers: 'http://localhost:2379', metadata: a=b}\n"
            "  flannel: {etcd-prefix: /coreos.com/network}\n");
        QVERIFY2(plan.findings.isEmpty(), qPrintable(plan.findings.value(0).message));
        QCOMPARE(plan.users.value(1).groups, (QStringList{"x", "y", "z"}));
    }
    void emptyContentIsNoContent()
    {
        for (const QByteArray content : {"''", "|\n", "' '", "\"\\n\""}) {
            const Plan plan = planned(
                "coreos:\n  units:\n  - name: a.service\n    content: " + content +
                "\n    drop-ins:\n    - name: a.conf\n      content: " + content + '\n');
            QVERIFY2(!plan.units.value(0).content, content);
            QVERIFY2(plan.units.value(0).dropIns.isEmpty(), content);
        }
    }
    void absentUnitsAreThoseThatNothingProvides()
    {
        const QByteArray body =
            "write_files: [{path: /etc/systemd/system/file.service, content: '[Unit]'}]\n"
            "coreos: {units: [{name: rpc-statd.service, enable: true}, {name: etcd2.service},\n"
            "  {name: file.service}, {name: own@.service, content: '[Unit]'}, {name: "
            "own@1.service},\n"
            "  {name: getty@tty1.service}, {name: docker.service}, {name: a.mount},\n"
            "  {name: a.network, content: '[Match]'}]}";
        NodeFacts facts{.unitFiles = QSet<QString>{"getty@.service", "systemd-networkd.service"}};
        QCOMPARE(
            planned(body, facts).absentUnits,
            (QSet<QString>{"rpc-statd.service", "docker.service"}));
        facts = {.isLocalNode = true, .unitFiles = QSet<QString>{"getty@.service"}};
        QCOMPARE(
            planned(body, facts).absentUnits,
            (QSet<QString>{"rpc-statd.service", "systemd-networkd.service"}));
    }
    void metadataAddsKeysAndYieldsTheHostName()
    {
        const auto metadata = parseConfigDriveMetadata(
            "{\"hostname\": \"vm\", \"public_keys\": {\"k\": \"" + kKeyB + "\\n\"}}");
        QVERIFY(metadata.has_value());
        const NodeFacts facts{.metadata = *metadata};
        QCOMPARE(planned("", facts).hostName, "vm");
        const Plan plan = planned("hostname: own\nssh_authorized_keys: [" + kKeyA + "]", facts);
        QCOMPARE(plan.hostName, "own");
        QCOMPARE(plan.findings.size(), 1);
        QCOMPARE(plan.sshKeys.value("core"), (QByteArrayList{kKeyA, kKeyB}));
        QVERIFY(!parseConfigDriveMetadata("[]"));
        QVERIFY(!parseConfigDriveMetadata("{\"hostname\": \"a/b\"}"));
        QVERIFY(!checkedMetadata({.addresses = {"10.0.0.1\nA=b"}}));
        QVERIFY(!parseKeyListing("../x=a"));
        QVERIFY(!parseKeyListing(QByteArray("0=a\n").repeated(kMaxMetadataKeys + 1)));
        QCOMPARE(cloudConfigUrlIn("ro cloud_config_url=http://a/?b=c quiet\n"), "http://a/?b=c");
    }
    void aKeySetKeepsOtherLinesAndIsIdempotent()
    {
        SeededRandom random(7);
        const QByteArrayList pool{kKeyA, kKeyB, "# BEGIN b", "# END b", "", "# note", "other"};
        for (int round = 0; round < 500; ++round) {
            QByteArray file;
            for (quint64 lines = random.below(8); lines > 0; --lines)
                file += pool[qsizetype(random.below(quint64(pool.size())))] + '\n';
            const QByteArray once = withKeySet(file, "a", {kKeyA, kKeyA});
            QCOMPARE(once.count(kKeyA), std::max<qsizetype>(1, file.count(kKeyA)));
            QCOMPARE(withKeySet(once, "a", {kKeyA}), once);
            QCOMPARE(withKeySet(once, "a", {}), file);
        }
        const QByteArray damaged = withKeySet("# BEGIN a\nmine\n", "a", {kKeyA});
        QCOMPARE(withKeySet(damaged, "a", {}), "# BEGIN a\nmine\n");
    }
    void passwordHashes()
    {
        QD_PROVES("U48", "U49");
        const QByteArray md5 = "$1$3iEq6wgL$9xFCkGax2U9USt/F0tVSM0";
        const auto hash = [](const char *word, const QByteArray &setting) {
            return hashPassword(word, setting).value_or("error");
        };
        QCOMPARE(hash("coreos", "$6$cloudinit"), kSha512Hash);
        QCOMPARE(hash("coreos", "$1$3iEq6wgL"), md5);
        for (const QByteArray &stored : {kSha512Hash, md5, hash("coreos", "$6$rounds=4096$a")}) {
            QCOMPARE(hash("coreos", stored), stored);
            QVERIFY(hash("CoreOS", stored) != stored);
        }
        QVERIFY(hash("a", {}).startsWith("$6$") && hash("a", {}) != hash("a", {}));
        QCOMPARE(hash("a", "$x$"), "error");
    }
    void aPreviewIsOrderedAndHidesHashes()
    {
        const auto result = preview(
            "#cloud-config\ncoreos: {units: [{name: a.service, content: x, command: start}]}\n"
            "write_files: [{path: /a, content: 'a:" +
                kSha512Hash +
                "'}]\n"
                "users: [{name: a, passwd: '" +
                kSha512Hash + "'}]\nhostname: h\n",
            {});
        QStringList kinds;
        for (const api::CloudConfigStep &step : result.steps) {
            kinds.append(step.kind);
            QVERIFY(!(step.summary + step.content).contains("tDjl5"));
        }
        QCOMPARE(kinds.join(u' '), "hostname user file unit command");
        QCOMPARE(result.steps[2].content, "a:$6$********");
        QCOMPARE(preview("#!/bin/sh\ntrue\n", {}).steps.value(0).kind, "script");
    }
    void aPreviewReportsEveryKindOfError()
    {
        for (const char *const text :
             {"hostname: a", "#cloud-config\na: b: c", "#cloud-config\nwrite_files: [{path: a}]"}) {
            const auto result = preview(text, {});
            QVERIFY2(firstError(result) != nullptr && result.steps.isEmpty(), text);
        }
    }
    void aPreviewFitsInOneReply()
    {
        const auto result = preview(
            "#cloud-config\nwrite_files: [&f {x: 1, path: /" + QByteArray(2000, 'p') +
                ", content: " + QByteArray(2000, 'c') + '}' + QByteArray(", *f").repeated(999) +
                ']',
            {});
        QCOMPARE(result.steps.size(), kMaxPreviewItems);
        QCOMPARE(result.findings.first().message, "500 more steps are not shown");
        QVERIFY(api::toMap(result).toCborValue().toCbor().size() < 1 << 20);
    }
};

QD_TEST_MAIN(TestCloudconfigPlan)
#include "tst_cloudconfig_plan.moc"
