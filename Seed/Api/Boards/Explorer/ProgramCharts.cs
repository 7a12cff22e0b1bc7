using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Api.Boards.Explorer;

/// <summary>Selects the memory and CPU series of programs and users for the explorer.</summary>
internal static partial class ProgramCharts
{
    /// <summary>Returns the metrics and titles for the text after <see cref="MetricExplorer.User"/>.</summary>
    public static (string Metric, string Title)[] ForUser(string user)
    {
        if (user.Length == 0)
        {
            return [(UserMetrics.Memory, "memory of users"), (UserMetrics.Cpu, "CPU of users")];
        }

        var attributes = $"{{{UserMetrics.Attribute}={user}}}";
        return [(UserMetrics.Memory + attributes, $"memory of {user}"), (UserMetrics.Cpu + attributes, $"CPU of {user}")];
    }

    /// <summary>Returns the metrics and titles for the text after <see cref="MetricExplorer.Program"/>.</summary>
    /// <param name="text">Empty, or a name that can be followed by <c>{user=NAME}</c> or <c>{account=NAME}</c>.</param>
    /// <param name="isPerson">Determines whether an account has its own series on the selected nodes.</param>
    public static async Task<(string Metric, string Title)[]> ForProgramAsync(string text, Func<string, Task<bool>> isPerson)
    {
        if (text.Length == 0)
        {
            return [(ProgramMetrics.Memory, "memory of programs"), (ProgramMetrics.Cpu, "CPU of programs")];
        }

        var owner = Owner().Match(text);
        var name = ProgramMetrics.GetProgramName(owner.Success ? text[..owner.Index] : text);
        var attributes = $"{ProgramMetrics.Attribute}={name}";
        var suffix = "";
        if (owner.Success)
        {
            // The series of system accounts have no user, which an empty value matches.
            var user = owner.Groups[2].Value;
            if (user == UserMetrics.SystemAccounts
                || (owner.Groups[1].Value == ProcessFormatter.AccountAttribute && !await isPerson(user).ConfigureAwait(false)))
            {
                user = "";
            }

            attributes += $",{UserMetrics.Attribute}={user}";
            suffix = user.Length > 0 ? $" (user {user})" : "";
        }

        return
        [
            ($"{ProgramMetrics.Memory}{{{attributes}}}", $"{name} memory{suffix}"),
            ($"{ProgramMetrics.Cpu}{{{attributes}}}", $"{name} CPU{suffix}"),
        ];
    }

    /// <summary>Replaces zeros with gaps. A program that is read while it exits has already released its memory.</summary>
    public static void RemoveExitReadings(PanelSeries memory, string unit)
    {
        // Kernel threads never have resident memory.
        if (!memory.Values.Any(bytes => bytes > 0))
        {
            return;
        }

        for (var i = 0; i < memory.Values.Count; i++)
        {
            if (memory.Values[i] == 0)
            {
                memory.Values[i] = double.NaN;
            }
        }

        memory.Text = PanelUnits.Format(memory.Values[^1], unit);
    }

    [GeneratedRegex($@"\{{({UserMetrics.Attribute}|{ProcessFormatter.AccountAttribute})=([^{{}}]*)\}}$", RegexOptions.NonBacktracking)]
    private static partial Regex Owner();
}
