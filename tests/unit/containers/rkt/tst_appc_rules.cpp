// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/engine/discovery.h"
#include "agent/containers/rkt/engine/merge.h"
#include "agent/containers/rkt/engine/openpgp.h"
#include "agent/containers/rkt/engine/pod_plan.h"
#include "agent/containers/rkt/store.h"
#include "shared/base/random.h"
#include "tests/support/proof.h"

#include <QJsonArray>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::appc;

namespace {

Layer randomLayer(Random &random)
{
    Layer layer{{}, random.below(2) == 0};
    for (quint64 count = random.below(10); count > 0; --count) {
        Entry entry{"rootfs", random.below(2) == 0};
        for (quint64 depth = 1 + random.below(3); depth > 0; --depth)
            entry.path +=
                QByteArrayList{"/a", "/b", "/a-", "/.wh.a"}.at(qsizetype(random.below(4)));
        const auto target = qsizetype(random.below(10));
        if (!entry.isDirectory && target < layer.entries.size() &&
            !layer.entries[target].isDirectory && layer.entries[target].linkTarget < 0)
            entry.linkTarget = target;
        layer.entries.append(entry);
    }
    return layer;
}

} // namespace

class TestAppcRules : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aMergeNeverWritesBelowAFile()
    {
        SeededRandom random(1);
        for (int round = 0; round < 3000; ++round) {
            const QList<Layer> layers{
                randomLayer(random), randomLayer(random), randomLayer(random)};
            const MergePlan plan = planMerge(layers);
            QMap<QByteArray, bool> isDirectory;
            for (qsizetype layer = 0; layer < layers.size(); ++layer) {
                for (qsizetype i = 0; i < layers[layer].entries.size(); ++i) {
                    const Placement place = plan[layer].value(i);
                    if (place.path.isEmpty())
                        continue;
                    QVERIFY(!isDirectory.contains(place.path));
                    QVERIFY(
                        place.linkTarget.isEmpty() || !isDirectory.value(place.linkTarget, true));
                    isDirectory.insert(place.path, layers[layer].entries[i].isDirectory);
                }
            }
            for (QByteArray path : isDirectory.keys()) {
                while (path.contains('/')) {
                    path.truncate(path.lastIndexOf('/'));
                    QVERIFY(isDirectory.value(path, true));
                }
            }
        }
    }

    void aHardLinkKeepsTheContentOfAReplacedTarget()
    {
        const Layer lower{
            {}, false, {{"rootfs/a"}, {"rootfs/b", false, 0}, {"rootfs/c", false, 0}}};
        const MergePlan plan = planMerge({lower, Layer{{}, false, {{"rootfs/a"}}}});
        QCOMPARE(plan[0].size(), 2);
        QCOMPARE(plan[0][0].path, "rootfs/b");
        QCOMPARE(plan[0][2].linkTarget, "rootfs/b");
    }

    void keysSurviveArmorAndTruncationIsRefused()
    {
        SeededRandom random(2);
        for (int round = 0; round < 300; ++round) {
            QByteArray body("\4");
            for (quint64 count = 1 + random.below(600); count > 0; --count)
                body += char(random.next());
            const QByteArray packet =
                QByteArray("\x99").append(char(body.size() >> 8)).append(char(body.size())) + body;
            const PublicKey key = parsePublicKeys(packet).value().first();
            const QByteArray text = "\xef\xbb\xbf" + armoredKey(key).replace("\n", "\t\r\n");
            QCOMPARE(parsePublicKeys(text).value().first().packets, packet);
            QByteArray signature = packet;
            signature[0] = '\x89'; // the same random bytes as a signature packet
            const auto valid = checkValidity(
                packet + signature, {{}, key.fingerprint}, QDateTime::currentDateTimeUtc());
            QCOMPARE(valid.has_value(), body[1] != '\x20' && body[1] != '\x28');
            QVERIFY(!parsePublicKeys(packet.left(qsizetype(random.below(quint64(packet.size()))))));
        }
    }

    void acceptedNamesAreSafePaths()
    {
        SeededRandom random(3);
        int accepted = 0;
        for (int round = 0; round < 5000; ++round) {
            QString text;
            for (quint64 count = random.below(7); count > 0; --count)
                text += QLatin1Char("aa1./:,=\n@"[random.below(10)]);
            if (const auto name = parseImageName(text)) {
                ++accepted;
                QCOMPARE(cleanEntryPath(name->imageName.toUtf8()), name->imageName.toUtf8());
                QVERIFY(
                    !name->imageName.contains(u"..") && !text.contains(u'\n') &&
                    !text.contains(u'@'));
            }
        }
        QVERIFY(accepted > 100);
    }

    void discoverySkipsCommentsAndUnresolvedTemplates()
    {
        const Discovered found = parseDiscoveryPage(
            "<!-- <meta name='ac-discovery' content='a.test https://old/{ext}'> -->"
            "<meta name=ac-discovery content='a.test https://x/{colour}.{ext}'>"
            "<META\r\n\tcontent='a.test\thttps://x/{version}.{ext}?a&amp;b' NAME='ac-discovery'/>",
            parseImageName("a.test/b:1").value());
        QCOMPARE(found.images.size(), 1);
        QCOMPARE(found.images[0].signature, "https://x/1.aci.asc?a&b");
    }

    void cpuUnitsFollowTheManifestVersion()
    {
        const auto millicores = [](const char *limit, const char *version) {
            App app{{"/a"}, "0", "0"};
            app.isolators.append({"resource/cpu", QJsonObject{{"limit", limit}}});
            QStringList warnings;
            const auto planned = planApp({}, {}, app, version, warnings);
            return planned ? planned->launch.limits.cpuMillicores : -1;
        };
        QCOMPARE(millicores("250", "0.6.1"), 250);
        QCOMPARE(millicores("250m", "0.6.1"), 250);
        QCOMPARE(millicores("2", "0.7.1"), 2000);
        QCOMPARE(millicores("fast", "0.7.1"), -1);
    }

    void capabilityIsolatorsDoNotFailOpen()
    {
        const auto set = [](const QString &verb, const char *name) {
            return Isolator{
                "os/linux/capabilities-" + verb + "-set", QJsonObject{{"set", QJsonArray{name}}}};
        };
        const auto messages = [](const QList<Isolator> &isolators) {
            App app{{"/a"}, "0", "0"};
            app.isolators = isolators;
            QStringList warnings;
            const auto planned = planApp({}, {}, app, "0.7.1", warnings);
            return planned ? warnings.join(u' ') : "error: " + planned.error().text();
        };
        const Isolator removes = set("remove", "CAP_NET_RAW");
        const Isolator retains = set("retain", "CAP_NET_RAW");
        QCOMPARE(messages({removes}) + messages({retains}), "");
        for (const char *name : {"CAP_NETRAW", "cap_net_raw"})
            QVERIFY(messages({set("remove", name)}).contains(u"unknown capability"));
        for (const Isolator &first : {removes, retains})
            QVERIFY(messages({first, retains}).contains(u"conflicts with the earlier"));
        QVERIFY(messages({retains, removes}).startsWith(u"error"));
        QVERIFY(messages({set("retain", "CAP_SYS_ADMIN")})
                    .endsWith(u"beyond the defaults: CAP_SYS_ADMIN"));
    }

    void storedRecordsOfVersion1AreRead()
    {
        const QTemporaryDir data;
        const Store store(data.path());
        QVERIFY(store.lock(LOCK_SH));
        const QByteArray manifest = "{`acKind`:`ImageManifest`,`acVersion`:`0.6.1`,`name`:`a`,`"
                                    "dependencies`:[{`imageName`:`a`}]}";
        QJsonObject record{
            {"version", 1},
            {"signer", "Lin"},
            {"id", "sha512-" + QString(128, u'a')},
            {"manifest", QString(manifest).replace(u'`', u'"')}};
        QVERIFY(writeFile(data.filePath("cas/info/old.json"), QJsonDocument(record).toJson()));
        record.insert(u"version", 2);
        QVERIFY(writeFile(data.filePath("cas/info/new.json"), QJsonDocument(record).toJson()));
        QStringList warnings;
        const QList<StoredImage> images = store.list(&warnings);
        QCOMPARE(images.size(), 1);
        QCOMPARE(images[0].record.signer, "Lin");
        QVERIFY(warnings.value(0).contains(u"later release"));
        QVERIFY(findById(images + images, "sha512-aa").error().message.contains(u"ambiguous"));
        const auto cycle = resolveTree(
            images[0], [&](const Dependency &wanted) { return findByName(images, wanted); });
        QVERIFY(cycle.error().message.contains(u"multiple times"));
    }
};

QD_TEST_MAIN(TestAppcRules)
#include "tst_appc_rules.moc"
