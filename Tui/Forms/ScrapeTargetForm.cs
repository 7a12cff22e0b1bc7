using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms;

internal sealed class ScrapeTargetForm(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo>? catalog = null)
    : EntryForm(ConfigKind.ScrapeTargets, item, catalog)
{
    protected override EntryForm Recreate(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo> catalog) => new ScrapeTargetForm(item, catalog);

    protected override string SuggestName() =>
        Uri.TryCreate(Settings.GetText(ScrapeTargetCatalog.UrlKey), UriKind.Absolute, out var url) && url.Authority.Length > 0
            ? url.Authority
            : "application";
}
