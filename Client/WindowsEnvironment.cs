using System.Runtime.Versioning;

namespace ClusterMonitor.Client;

/// <summary>Describes the console and the time zone of Windows in the terms that the commands and the dashboard use on Linux.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsEnvironment
{
    public static ProgramContext Apply(ProgramContext context)
    {
        var variables = new Dictionary<string, string>(context.Environment, StringComparer.OrdinalIgnoreCase);
        variables.TryAdd("LANG", "C.UTF-8");
        if (!variables.ContainsKey("TERM"))
        {
            // The fonts of the classic console have no braille or eighth blocks, like those of the Linux console.
            var isModern = variables.ContainsKey("WT_SESSION") || variables.ContainsKey("TERM_PROGRAM");
            variables["TERM"] = isModern ? "xterm-256color" : "linux";
            variables.TryAdd("COLORTERM", "truecolor");
        }

        return context with { Environment = variables, Time = new IanaTimeProvider() };
    }

    private sealed class IanaTimeProvider : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => WindowsTimeZones.Local;
    }
}
