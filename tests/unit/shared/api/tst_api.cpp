// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/api/methods/membership.h"
#include "shared/protocol/api/methods/store.h"
#include "shared/protocol/api/methods/units.h"
#include "shared/protocol/api/reference.h"
#include "tests/support/proof.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QRandomGenerator>

using namespace qd;

namespace {

QCborMap parse(const char *json)
{
    return QCborMap::fromJsonObject(QJsonDocument::fromJson(json).object());
}

template <class T>
QString rejectedField(const char *json)
{
    const auto decoded = api::fromCbor<T>(parse(json));
    if (decoded || decoded.error().code != code::badInput)
        return {};
    return decoded.error().detail.value("field");
}

QCborValue randomValue(QRandomGenerator &random)
{
    const QCborValue values[] = {
        nullptr,    true,           qint64(random.generate64()), 7, 1.5, "text", QByteArray("\xff"),
        QCborMap(), QCborArray{"a"}};
    return values[random.bounded(int(std::size(values)))];
}

} // namespace

class TestApi : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void missingAndNullFieldsKeepTheirDefaults()
    {
        const auto rollout = api::fromCbor<api::Rollout>(parse(R"({"pause": null, "other": 1})"));
        QVERIFY(rollout.has_value());
        QCOMPARE(rollout->atOnce.value, 1);
        QCOMPARE(rollout->pause.value, 0);
        QVERIFY(rollout->rollback);
        QVERIFY(!rollout->text);
    }

    void computedDurationsAreTruncatedAsInTheRelease()
    {
        QCOMPARE(
            api::fromCbor<api::Drain>(parse(R"({"deadline": 1.5})")).value().deadline.value, 1);
        QCOMPARE(rejectedField<api::Drain>(R"({"deadline": 1e300})"), "deadline");
        QCOMPARE(api::fromCbor<api::StoreWrite>(QCborMap{{"ttl", 60.0}}).value().ttl.value(), 60);
    }

    void aNullPreconditionStillGuardsTheWrite()
    {
        const auto write = api::fromCbor<api::StoreWrite>(parse(R"({"prevValue": null})"));
        QVERIFY(write.has_value() && write->prevValue.has_value());
        QVERIFY(!api::fromCbor<api::StoreWrite>(QCborMap())->prevValue);
    }

    void aWrongTypeNamesTheField()
    {
        const auto write = api::fromCbor<api::StoreWrite>(parse(R"({"ttl": "60"})"));
        QVERIFY(!write);
        QCOMPARE(write.error().message, "Field \"ttl\" must be an integer, not a string.");
        QCOMPARE(rejectedField<api::StoreWrite>(R"({"ttl": 1.5})"), "ttl");
        QCOMPARE(rejectedField<api::StoreWrite>(R"({"prevExist": "false"})"), "prevExist");
        QCOMPARE(rejectedField<api::UnitFilter>(R"({"names": "a"})"), "names");
        QCOMPARE(rejectedField<api::UnitFilter>(R"({"names": ["a", null]})"), "names[1]");
        QCOMPARE(rejectedField<api::HttpReply>(R"({"status": 4294967296})"), "status");
        QCOMPARE(rejectedField<api::Admitted>(R"({"members": [{"name": 1}]})"), "members[0].name");
    }

    void absentOptionalFieldsAreNotSent()
    {
        QCOMPARE(api::toMap(api::Rebalance{"begin"}), parse(R"({"act": "begin"})"));
        QCOMPARE(api::toMap(std::optional<FleetTask>()), QCborMap());
        QVERIFY(!api::fromCbor<std::optional<FleetTask>>(QCborMap())->has_value());
    }

    void randomRequestsAreRejectedByFieldOrSurviveARoundTrip()
    {
        QRandomGenerator random(1);
        const auto fields = api::Wire<api::StoreWrite>::schema().children;
        int accepted = 0;
        for (int round = 0; round < 5'000; ++round) {
            QCborMap map;
            for (const api::Schema &field : fields) {
                if (random.bounded(4) == 0)
                    map.insert(field.field, randomValue(random));
            }
            const auto decoded = api::fromCbor<api::StoreWrite>(map);
            if (!decoded) {
                QVERIFY(map.contains(decoded.error().detail.value("field")));
                continue;
            }
            ++accepted;
            const QCborMap encoded = api::toMap(*decoded);
            QCOMPARE(api::toMap(api::fromCbor<api::StoreWrite>(encoded).value()), encoded);
        }
        QVERIFY(accepted > 500 && accepted < 4'500);
    }

    void declarationsAreWellFormed()
    {
        const api::Catalog catalog = api::catalog();
        QSet<QString> names;
        for (const api::MethodInfo &method : catalog.methods) {
            QVERIFY2(method.name.count('.') == 1, qPrintable(method.name));
            QVERIFY2(!names.contains(method.name), qPrintable(method.name));
            names.insert(method.name);
        }
        QVERIFY(names.contains("unit.start"));
        for (const api::CollectionInfo &collection : catalog.collections) {
            const auto isKey = [&](const api::Schema &field) {
                return field.field == collection.keyField;
            };
            QVERIFY2(
                std::ranges::any_of(collection.row.children, isKey), qPrintable(collection.name));
        }
    }

    void onlyTheGeneratedPartOfADocumentIsReplaced()
    {
        const auto text =
            api::replaceGenerated("a\n# BEGIN GENERATED\nold\n# END GENERATED\nz", "new\n");
        QCOMPARE(text.value(), "a\n# BEGIN GENERATED\nnew\n# END GENERATED\nz");
        QVERIFY(!api::replaceGenerated("no markers\n", "new\n"));
    }
};

QD_TEST_MAIN(TestApi)
#include "tst_api.moc"
