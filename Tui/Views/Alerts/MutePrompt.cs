namespace ClusterMonitor.Tui.Views.Alerts;

/// <summary>Asks for the duration and the reason of a mute.</summary>
internal static class MutePrompt
{
    /// <summary>Mutes the current and future alerts of nodes or checks.</summary>
    public static void Show(AppState state, List<string> names) => Show(
        state,
        names is [var only] ? only : $"{names[0]} and {names.Count - 1} more",
        names.ConvertAll(name => new SetMute { Node = name }),
        warning: "");

    /// <param name="mutes">The commands to send, without their duration and reason.</param>
    /// <param name="warning">The prefix of the result, or an empty string.</param>
    public static void Show(AppState state, string subject, List<SetMute> mutes, string warning) => state.ShowPrompt(
        new Prompt($"mute {subject} for", "duration and reason: 2h new disk") { OnSubmit = text => Submit(state, mutes, text, warning) });

    /// <param name="text">A duration, optionally followed by a reason.</param>
    private static string? Submit(AppState state, List<SetMute> mutes, string text, string warning)
    {
        var parts = text.Split(' ', 2, StringSplitOptions.TrimEntries);
        if (text.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries) is [var number, var unit, .. var rest]
            && Hocon.HoconUnits.TryDuration($"{number} {unit}", out _))
        {
            parts = [$"{number} {unit}", .. rest];
        }

        if (!Hocon.HoconUnits.TryDuration(parts[0], out var duration) || duration <= TimeSpan.Zero)
        {
            return Hocon.HoconUnits.GetMissingUnitError(parts[0]) ?? "start with a duration, such as 30m or 2h";
        }

        foreach (var mute in mutes)
        {
            mute.ForMs = (long)duration.TotalMilliseconds;
            mute.Reason = parts.ElementAtOrDefault(1) ?? "";
        }

        AlertKeys.Send(state, [.. mutes], warning);
        return null;
    }
}
