using Google.Protobuf;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>A change that can be applied to many checks.</summary>
/// <param name="Verb">The past participle, such as "Paused".</param>
/// <param name="Apply">Returns the new settings, or null to delete the check.</param>
internal sealed record CheckChange(string Verb, Func<HoconObject, HoconObject?> Apply)
{
    public static CheckChange Pause { get; } =
        new("Paused", body => body.WithValue([ConfigBody.EnabledKey], new HoconScalar("false", quoted: false, default)));

    public static CheckChange Resume { get; } = new("Resumed", body => body.WithValue([ConfigBody.EnabledKey], null));

    public static CheckChange Remove { get; } = new("Removed", _ => null);

    /// <summary>
    /// Returns the settings for a copy. It keeps the placeholders of secrets, so that the user is asked for their values. The display name
    /// is omitted, because lists would show two checks that look the same.
    /// </summary>
    public static HoconObject Copy(HoconObject body) =>
        body.WithValue(["token"], null).WithValue(["title"], null).WithValue([ConfigBody.EnabledKey], null);

    /// <param name="terms">Labels as <c>KEY=VALUE</c>. An empty value removes the label.</param>
    /// <param name="group">The new group, an empty string to remove it, or null to keep it.</param>
    public static CheckChange Label(IReadOnlyList<string> terms, string? group) => new("Updated", body => terms
        .Select(term => term.Split('=', 2, StringSplitOptions.TrimEntries))
        .Aggregate(
            group is null ? body : body.WithValue(["group"], ToValue(group)),
            (current, label) => current.WithValue(["labels", label[0]], ToValue(label[1]))));

    public static string? ValidateLabel(string term) =>
        term.Split('=', 2, StringSplitOptions.TrimEntries) is [[_, ..], _] ? null : "must be KEY=VALUE, or KEY= to remove a label";

    /// <summary>Creates a request that fails if someone else has changed the check since it was read.</summary>
    public IMessage CreateRequest(ConfigItem item)
    {
        var (kind, precondition) = (ConfigKind.Checks.Name, new ConfigPrecondition { IfMatch = { item.Revision } });
        return Apply(new LoadedEntry(item).OwnSettings) is { } body
            ? new PutConfig { Kind = kind, Name = item.Name, Body = ConfigJson.Serialize(body), Precondition = precondition }
            : new DeleteConfig { Kind = kind, Name = item.Name, Precondition = precondition };
    }

    private static HoconScalar? ToValue(string text) => text.Length > 0 ? new HoconScalar(text, quoted: true, default) : null;
}
