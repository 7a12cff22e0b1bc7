using System.CommandLine;
using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Cli;

/// <summary>Implements <c>agent uninstall</c>, which runs the copy of <c>install.sh</c> that was installed with the agent.</summary>
internal static partial class UninstallAgentCommand
{
    private const string ProgramDirectorySuffix = "/lib/clustermonitor/NodeAgent/";
    private const string PackageFileList = "/var/lib/dpkg/info/clustermonitor-agent.list";

    public static void AddTo(ProgramCommand agent)
    {
        var command = agent.AddCommand("uninstall", "Stop the agent and remove it from this host");
        var purge = new Option<bool>("--purge") { Description = "Also delete the agent's key, config and user account" };
        command.Add(purge);

        // The settings are not loaded, so that an agent with an invalid config can be uninstalled.
        command.Command.SetAction(int (arguments) => Run(AppContext.BaseDirectory, arguments.GetValue(purge)));
    }

    private static int Run(string programDirectory, bool shouldPurge)
    {
        if (programDirectory == $"/usr{ProgramDirectorySuffix}" && File.Exists(PackageFileList))
        {
            throw new UserError(
                $"the agent belongs to a Debian package; run `sudo apt {(shouldPurge ? "purge" : "remove")} clustermonitor-agent`");
        }

        var script = Path.Combine(programDirectory, "packaging", "install.sh");
        if (!programDirectory.EndsWith(ProgramDirectorySuffix, StringComparison.Ordinal) || !File.Exists(script))
        {
            throw new UserError("there is no agent to uninstall; only an agent from the install command or install.sh can be removed");
        }

        if (!Environment.IsPrivilegedProcess)
        {
            throw new UserError("root privileges are required; run this command with sudo");
        }

        var prefix = programDirectory[..^ProgramDirectorySuffix.Length];
        var mode = shouldPurge ? "--purge" : "--uninstall";
        string?[] arguments = [script, mode, "--only", "agent", "--prefix", prefix, null];

        // The script replaces this process, because the runtime cannot continue once its files are deleted.
        _ = Execute(script, arguments);
        throw new UserError($"cannot run {script}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments);
}
