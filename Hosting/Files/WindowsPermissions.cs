using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace ClusterMonitor.Hosting.Files;

/// <summary>Restricts directory access on Windows, where directories outside a user profile are readable by all users by default.</summary>
[SupportedOSPlatform("windows")]
public static class WindowsPermissions
{
    /// <summary>OWNER RIGHTS. On a network share, the owner of a service's files is the computer's account.</summary>
    private const string OwnerRightsSid = "S-1-3-4";

    /// <summary>Gets or sets the service that belongs to this program, and that can access the directories that it creates.</summary>
    public static WindowsServiceInfo Check { get; set; } = WindowsServiceInfo.Agent;

    public static bool IsAdministrator { get; } =
        new WindowsPrincipal(WindowsIdentity.GetCurrent()).IsInRole(WindowsBuiltInRole.Administrator);

    /// <summary>
    /// Creates a directory that only Administrators, SYSTEM, the program's service and the current user can access. Missing parent
    /// directories are also created.
    /// </summary>
    public static void CreateFolder(string path)
    {
        var folder = new DirectoryInfo(path);
        if (!folder.Exists)
        {
            folder.Parent?.Create();
            folder.Create(CreateFolderSecurity());
        }
    }

    /// <summary>Replaces the permissions of a directory and its contents if all users can access it, as after a copy.</summary>
    /// <returns>True if the permissions were replaced.</returns>
    /// <exception cref="UserError">The permissions cannot be changed.</exception>
    public static bool RestrictFolder(string path)
    {
        if (IsPrivate(path))
        {
            return false;
        }

        const string Hint = "run as administrator, or move the data directory to an NTFS volume";
        try
        {
            new DirectoryInfo(path).SetAccessControl(CreateFolderSecurity());
        }
        catch (Exception e) when (e is UnauthorizedAccessException or InvalidOperationException or NotSupportedException)
        {
            throw new UserError($"{path} is accessible to other users, and its permissions cannot be changed; {Hint}", e);
        }

        return IsPrivate(path) ? true : throw new UserError($"{path} is accessible to other users; {Hint}");
    }

    /// <summary>Rejects a data directory in which any user could add a rule that runs a command.</summary>
    /// <exception cref="UserError">All users can modify the directory.</exception>
    public static void EnsureNotWritableByAll(string path)
    {
        if (TryGetAllowEntries(path)?.Any(entry => entry.AllowsTampering(ProgramPathPart.ProgramOrDirectory)) == true)
        {
            var grants = string.Join(' ', GetTrustedSids().Where(sid => sid.Value != Check.Sid || Check.IsInstalled)
                .Select(sid => $"\"*{sid.Value}:(OI)(CI)F\""));
            throw new UserError(
                $"{path} is writable by all users; use a data directory that does not exist yet, or check its contents and run "
                    + $"`icacls {ShellQuoting.QuoteLocalPath(path)} /inheritance:r /grant:r {grants}`");
        }
    }

    /// <summary>Creates a file that other users cannot access. It inherits the permissions of its directory if they ensure that.</summary>
    /// <param name="allowGroups">Whether the users and groups that were given access to the directory may also access the file.</param>
    internal static FileStream CreatePrivateFile(string path, bool allowGroups)
    {
        var file = new FileInfo(path);
        if (allowGroups ? IsPrivate(file.DirectoryName!) : HasOnlyTrustedEntries(file.DirectoryName!))
        {
            return new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.None);
        }

        var security = new FileSecurity();
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (var account in GetTrustedSids().Append(new SecurityIdentifier(OwnerRightsSid)))
        {
            security.AddAccessRule(new FileSystemAccessRule(account, FileSystemRights.FullControl, AccessControlType.Allow));
        }

        return file.Create(FileMode.CreateNew, FileSystemRights.Write, FileShare.None, bufferSize: 4096, FileOptions.None, security);
    }

    /// <summary>
    /// Verifies the owner of an existing directory, because any user could have created the service's data directory in advance.
    /// </summary>
    /// <exception cref="UserError">The directory exists and is owned by an untrusted account, or its owner cannot be read.</exception>
    public static void EnsureTrustedOwner(string path)
    {
        if (Directory.Exists(path) && GetOwner(path) is { } owner && !GetTrustedSids().Contains(owner))
        {
            throw new UserError(
                $"{path} is owned by another user ({owner}) who could tamper with the service; remove the directory and try again");
        }
    }

    /// <summary>Checks that unprivileged users cannot modify or replace a program or, if it is a link, its target.</summary>
    /// <returns>An error message with a suggested fix, or null if the program is trusted.</returns>
    internal static string? ValidateProgram(string path)
    {
        var file = new FileInfo(path);
        return ValidatePath(file) ?? (file.ResolveLinkTarget(returnFinalTarget: true) is FileInfo target ? ValidatePath(target) : null);
    }

    private static IdentityReference? GetOwner(string directory)
    {
        try
        {
            return new DirectoryInfo(directory).GetAccessControl(AccessControlSections.Owner).GetOwner(typeof(SecurityIdentifier));
        }
        catch (UnauthorizedAccessException e)
        {
            throw DataFolder.CreateIOError(directory, "read", e);
        }
    }

    private static string? ValidatePath(FileInfo file)
    {
        var directory = file.Directory!;
        var error = ValidateAccess(directory.FullName, directory.GetAccessControl(), ProgramPathPart.ProgramOrDirectory)
            ?? ValidateAccess(file.FullName, file.GetAccessControl(), ProgramPathPart.ProgramOrDirectory);
        for (var ancestor = directory.Parent; error is null && ancestor is not null; ancestor = ancestor.Parent)
        {
            try
            {
                var part = ancestor.Parent is null ? ProgramPathPart.VolumeRoot : ProgramPathPart.Ancestor;
                error = ValidateAccess(ancestor.FullName, ancestor.GetAccessControl(), part);
            }
            catch (UnauthorizedAccessException)
            {
                // Treat an inaccessible directory, such as a user profile, as private, because the agent itself runs unprivileged.
            }
        }

        return error;
    }

    private static string? ValidateAccess(string path, FileSystemSecurity security, ProgramPathPart part) => GetAllowEntries(security)
        .Where(entry => entry.AllowsTampering(part))
        .Select(entry => $"{path} is writable by {entry.UnprivilegedGroupName}; remove that group's write access")
        .FirstOrDefault();

    private static bool IsPrivate(string directory) =>
        TryGetAllowEntries(directory)?.All(entry => entry.UnprivilegedGroupName is null) == true;

    private static bool HasOnlyTrustedEntries(string directory)
    {
        var trusted = Array.ConvertAll(GetTrustedSids(), sid => sid.Value);
        return TryGetAllowEntries(directory)?.All(entry => trusted.Contains(entry.Sid)) == true;
    }

    /// <summary>Returns null if the permissions cannot be read, or the file system has none.</summary>
    private static IEnumerable<WindowsAccessEntry>? TryGetAllowEntries(string directory)
    {
        try
        {
            return GetAllowEntries(new DirectoryInfo(directory).GetAccessControl(AccessControlSections.Access));
        }
        catch (Exception e) when (e is UnauthorizedAccessException or NotSupportedException or InvalidOperationException)
        {
            return null;
        }
    }

    private static IEnumerable<WindowsAccessEntry> GetAllowEntries(FileSystemSecurity security) => security
        .GetAccessRules(includeExplicit: true, includeInherited: true, typeof(SecurityIdentifier))
        .Cast<FileSystemAccessRule>()
        .Where(rule => rule.AccessControlType == AccessControlType.Allow)
        .Select(rule => new WindowsAccessEntry(
            rule.IdentityReference.Value, (int)rule.FileSystemRights, rule.PropagationFlags.HasFlag(PropagationFlags.InheritOnly)));

    private static SecurityIdentifier[] GetTrustedSids()
    {
        using var user = WindowsIdentity.GetCurrent();
        return
        [
            new(WellKnownSidType.BuiltinAdministratorsSid, null),
            new(WellKnownSidType.LocalSystemSid, null),
            new(Check.Sid),
            user.User!,
        ];
    }

    private static DirectorySecurity CreateFolderSecurity()
    {
        var trusted = GetTrustedSids();
        var security = new DirectorySecurity();
        if (IsAdministrator)
        {
            // Make the Administrators group the owner so that other administrators also trust the directory.
            security.SetOwner(trusted[0]);
        }

        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (var account in trusted)
        {
            security.AddAccessRule(new FileSystemAccessRule(
                account,
                FileSystemRights.FullControl,
                InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit,
                PropagationFlags.None,
                AccessControlType.Allow));
        }

        return security;
    }
}
