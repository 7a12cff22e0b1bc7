namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// The environment of metrics programs and check commands. The agent's own environment may hold secrets, above all inside a seed, so only
/// the variables that describe the system and the user are passed on.
/// </summary>
internal static class PlainEnvironment
{
    private static readonly string[] Unix = ["PATH", "HOME", "USER", "LOGNAME", "LANG", "LC_ALL", "TZ", "TMPDIR"];

    private static readonly string[] Windows =
    [
        "PATH", "PATHEXT", "ComSpec", "SystemRoot", "SystemDrive", "windir", "TEMP", "TMP", "OS", "COMPUTERNAME", "NUMBER_OF_PROCESSORS",
        "PROCESSOR_ARCHITECTURE", "ProgramData", "ProgramFiles", "ProgramFiles(x86)", "ProgramW6432", "CommonProgramFiles",
        "CommonProgramFiles(x86)", "CommonProgramW6432", "ALLUSERSPROFILE", "PUBLIC", "USERNAME", "USERDOMAIN", "USERPROFILE", "APPDATA",
        "LOCALAPPDATA", "PSModulePath",
    ];

    public static IEnumerable<KeyValuePair<string, string>> Variables =>
        from name in OperatingSystem.IsWindows() ? Windows : Unix
        let value = Environment.GetEnvironmentVariable(name)
        where value is not null
        select KeyValuePair.Create(name, value);
}
