// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/pod_graph.h"

#include <QRectF>

namespace qd::models {
namespace {

enum GraphColumn { kServiceColumn, kWorkloadColumn, kPodColumn, kNodeColumn };
constexpr std::array<double, 4> kColumnLeft{0, 240, 500, 880};
constexpr std::array<double, 4> kColumnWidth{180, 200, 260, 140};
constexpr double kPodBoxHeight = 28;
constexpr double kPodRowPitch = 36;

/// Pods take one row each, and nodes are spread evenly. Any other box sits at the mean row of its
/// pods, or below it if that is taken.
class ColumnLayout {
public:
    void add(GraphColumn column, const ObjectRow &row, const QString &label, int podRow)
    {
        Box &box = m_boxes[row.key];
        box = {column, label, row.tone, box.rowSum + podRow, box.pods + 1};
    }
    void link(const QString &from, const QString &to) { m_edges.emplace(from, to); }

    QSizeF place()
    {
        std::vector<Box *> order;
        order.reserve(m_boxes.size());
        for (auto &entry : m_boxes)
            order.push_back(&entry.second);
        const auto meanRow = [](const Box *box) { return box->rowSum / box->pods; };
        std::ranges::stable_sort(order, std::less(), meanRow);
        std::array<double, 4> nextFree{};
        const auto count = [&order](GraphColumn column) {
            return double(std::ranges::count(order, column, &Box::column));
        };
        const double nodePitch = count(kPodColumn) / std::max(1.0, count(kNodeColumn));
        int nodes = 0;
        for (Box *box : order) {
            const double row = box->column == kNodeColumn
                                   ? (nodes++ + 0.5) * nodePitch - 0.5
                                   : std::max(meanRow(box), nextFree.at(box->column));
            nextFree.at(box->column) = row + 1;
            box->rect = {
                kColumnLeft.at(box->column), row * kPodRowPitch, kColumnWidth.at(box->column),
                kPodBoxHeight};
        }
        return {
            kColumnLeft.back() + kColumnWidth.back(), std::ranges::max(nextFree) * kPodRowPitch};
    }

    /// The topmost comes first, which GraphChart keeps in view.
    QVariantList boxes() const
    {
        QMultiMap<double, QVariant> byPosition;
        for (const auto &[key, box] : m_boxes)
            byPosition.insert(
                box.rect.y(), QVariantMap{
                                  {"name", key},
                                  {"label", box.label},
                                  {"tone", box.tone},
                                  {"x", box.rect.x()},
                                  {"y", box.rect.y()},
                                  {"width", box.rect.width()},
                                  {"height", box.rect.height()}});
        return byPosition.values();
    }
    QVariantList lines(QStringList &words) const
    {
        QVariantList lines;
        for (const auto &[fromKey, toKey] : m_edges) {
            const Box &from = m_boxes.at(fromKey);
            const Box &to = m_boxes.at(toKey);
            const QVariantList points{
                from.rect.right(), from.rect.center().y(), to.rect.left(), to.rect.center().y()};
            lines.append(QVariantMap{{"points", points}, {"isStrong", to.column != kNodeColumn}});
            words.append(from.label + QStringLiteral(" → ") + to.label);
        }
        return lines;
    }

private:
    struct Box {
        GraphColumn column = kPodColumn;
        QString label;
        int tone = 0;
        double rowSum = 0;
        int pods = 0;
        QRectF rect;
    };
    std::map<QString, Box> m_boxes;
    std::set<std::pair<QString, QString>> m_edges;
};

} // namespace

void PodGraph::setModel(PodsModel *model)
{
    if (m_model)
        m_model->disconnect(this);
    m_model = model;
    if (model)
        connect(model, &PodsModel::objectsChanged, this, &PodGraph::update);
    update();
}

void PodGraph::update()
{
    const QStringList keys = m_model ? m_model->selectedPods() : QStringList();
    ColumnLayout layout;
    int podRow = 0;
    for (const QString &key : keys.mid(0, kMaxPods)) {
        const QJsonObject pod = m_model->find(key);
        const ObjectRow row = m_model->shownRow(pod);
        layout.add(kPodColumn, row, row.name, podRow);
        QString head = key;
        if (const QJsonObject workload = m_model->workloadOf(pod); !workload.isEmpty()) {
            const ObjectRow owner = m_model->shownRow(workload);
            layout.add(kWorkloadColumn, owner, owner.kind.toLower() + u'/' + owner.name, podRow);
            layout.link(owner.key, key);
            head = owner.key;
        }
        for (const QJsonObject &object : m_model->servicesOf(pod)) {
            const ObjectRow service = m_model->shownRow(object);
            layout.add(kServiceColumn, service, "service/" + service.name, podRow);
            layout.link(service.key, head);
        }
        if (!row.node.isEmpty()) {
            ObjectRow node;
            node.key = "Node//" + row.node;
            layout.add(kNodeColumn, node, row.node, podRow);
            layout.link(key, node.key);
        }
        ++podRow;
    }
    QStringList words;
    m_extent = layout.place();
    m_boxes = layout.boxes();
    m_lines = layout.lines(words);
    m_description = words.join(", ");
    m_note =
        keys.size() > kMaxPods
            ? tr("Showing %1 of %2 pods. Choose a namespace or a label selector to see the others.")
                  .arg(kMaxPods)
                  .arg(keys.size())
            : QString();
    Q_EMIT changed();
}

} // namespace qd::models
