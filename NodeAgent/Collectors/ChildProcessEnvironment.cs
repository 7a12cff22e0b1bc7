namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// Provides the environment for metric scripts and check commands. The agent's environment can contain secrets, especially when it is
/// embedded in a seed, so only system and user variables are passed through.
/// </summary>
internal static class ChildProcessEnvironment
{
    private static readonly ImmutableArray<string> UnixVariableNames =
        ["PATH", "HOME", "USER", "LOGNAME", "LANG", "LC_ALL", "TZ", "TMPDIR"];

    public static readonly ImmutableArray<string> WindowsVariableNames =
    [
        "PATH", "PATHEXT", "ComSpec", "SystemRoot", "SystemDrive", "windir", "TEMP", "TMP", "OS", "COMPUTERNAME", "NUMBER_OF_PROCESSORS",
        "PROCESSOR_ARCHITECTURE", "ProgramData", "ProgramFiles", "ProgramFiles(x86)", "ProgramW6432", "CommonProgramFiles",
        "CommonProgramFiles(x86)", "CommonProgramW6432", "ALLUSERSPROFILE", "PUBLIC", "USERNAME", "USERDOMAIN", "USERPROFILE", "APPDATA",
        "LOCALAPPDATA", "PSModulePath",
    ];

    public static IEnumerable<KeyValuePair<string, string>> Variables =>
        from name in OperatingSystem.IsWindows() ? WindowsVariableNames : UnixVariableNames
        let value = Environment.GetEnvironmentVariable(name)
        where value is not null
        select KeyValuePair.Create(name, value);
}
