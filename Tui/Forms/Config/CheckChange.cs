using Hocon;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>Prepares the changes to checks that the commands and the dashboard share.</summary>
internal static class CheckChange
{
    /// <summary>
    /// Returns the settings for a copy. It keeps the placeholders of secrets, so that the user is asked for their values. The display name
    /// is omitted, because lists would show two checks that look the same.
    /// </summary>
    public static HoconObject Copy(HoconObject body) =>
        body.WithValue(["token"], null).WithValue(["title"], null).WithValue([ConfigBody.EnabledKey], null);

    /// <param name="terms">Labels as <c>KEY=VALUE</c>. An empty value removes the label.</param>
    /// <param name="group">The new group, an empty string to remove it, or null to keep it.</param>
    public static ChangeChecks Label(IEnumerable<string> terms, string? group)
    {
        var request = new ChangeChecks { Action = CheckAction.Label };
        foreach (var label in terms.Select(term => term.Split('=', 2, StringSplitOptions.TrimEntries)))
        {
            request.Labels[label[0]] = label[1];
        }

        if (group is not null)
        {
            request.Group = group;
        }

        return request;
    }

    public static string? ValidateLabel(string term) =>
        term.Split('=', 2, StringSplitOptions.TrimEntries) is [[_, ..], _] ? null : "must be KEY=VALUE, or KEY= to remove a label";

    public static string GetParticiple(CheckAction action) => action switch
    {
        CheckAction.Pause => "Paused",
        CheckAction.Resume => "Resumed",
        CheckAction.Remove => "Removed",
        _ => "Updated",
    };
}
