using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace ClusterMonitor.Hosting;

/// <summary>Windows' counterpart of file modes. By default everybody can read a folder outside a user's profile.</summary>
[SupportedOSPlatform("windows")]
public static class WindowsRights
{
    /// <summary>
    /// <c>NT SERVICE\ClusterMonitorAgent</c>, the account that the installer gives to the agent. Its number follows from its name:
    /// <c>sc showsid</c> prints it.
    /// </summary>
    private const string AgentsAccount = "S-1-5-80-3768441106-3716403846-2070870052-2799220413-3918548413";

    public static bool IsAdministrator { get; } =
        new WindowsPrincipal(WindowsIdentity.GetCurrent()).IsInRole(WindowsBuiltInRole.Administrator);

    /// <summary>
    /// Makes a folder, and those above it, for the administrators, the system, the agent's service and the user that makes it.
    /// </summary>
    public static void CreateFolder(string path)
    {
        var folder = new DirectoryInfo(path);
        if (!folder.Exists)
        {
            folder.Parent?.Create();
            folder.Create(RightsOf(Trusted()));
        }
    }

    /// <summary>Every user may make folders where those of services are.</summary>
    /// <exception cref="UserError">It exists, and belongs to somebody who could change what a service does.</exception>
    public static void CheckOwner(string path)
    {
        if (Directory.Exists(path)
            && new DirectoryInfo(path).GetAccessControl(AccessControlSections.Owner).GetOwner(typeof(SecurityIdentifier)) is { } owner
            && !Trusted().Contains(owner))
        {
            throw new UserError($"{path} belongs to another user ({owner}), who could change what the agent does; remove it first");
        }
    }

    private static SecurityIdentifier[] Trusted()
    {
        using var user = WindowsIdentity.GetCurrent();
        return
        [
            new(WellKnownSidType.BuiltinAdministratorsSid, null),
            new(WellKnownSidType.LocalSystemSid, null),
            new(AgentsAccount),
            user.User!,
        ];
    }

    private static DirectorySecurity RightsOf(SecurityIdentifier[] trusted)
    {
        var rights = new DirectorySecurity();
        if (IsAdministrator)
        {
            // Else what one administrator made would not be trusted by the next.
            rights.SetOwner(trusted[0]);
        }

        rights.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (var account in trusted)
        {
            rights.AddAccessRule(new FileSystemAccessRule(
                account,
                FileSystemRights.FullControl,
                InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit,
                PropagationFlags.None,
                AccessControlType.Allow));
        }

        return rights;
    }
}
