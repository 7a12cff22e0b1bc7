using System.ComponentModel;
using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting.Files;

/// <summary>Reads and changes the user and group IDs of this process on Linux. See credentials(7).</summary>
internal static class UnixAccounts
{
    public const uint Nobody = 65534;

    private const string ServiceAccountName = "clustermonitor";

    /// <summary>
    /// Determines whether a user ID belongs to the <c>clustermonitor</c> account or to another system account, including dynamic users and
    /// <c>nobody</c>. See https://systemd.io/UIDS-GIDS/ for the ranges.
    /// </summary>
    public static bool IsServiceAccount(uint user) =>
        user != 0 && (user is < 1000 or (>= 61184 and <= Nobody) || Marshal.PtrToStringUTF8(GetName(user)) == ServiceAccountName);

    public static uint[] GetSupplementaryGroups()
    {
        var groups = new uint[GetGroups(0, [])];
        _ = GetGroups(groups.Length, groups);
        return groups;
    }

    /// <summary>
    /// Returns the user ID that the calling thread accesses files with. Given an invalid ID, setfsuid(2) changes nothing and returns the
    /// current one.
    /// </summary>
    public static uint GetFileSystemUser() => SetFileSystemUser(uint.MaxValue);

    /// <summary>Changes the IDs that the calling thread accesses files with, and returns the previous ones.</summary>
    public static (uint User, uint Group) SetFileSystemIds(uint user, uint group) => (SetFileSystemUser(user), SetFileSystemGroup(group));

    /// <summary>Switches all threads to a user and its groups. The real user ID remains root.</summary>
    public static bool TrySetEffectiveIds(uint user, uint group)
    {
        var name = GetName(user);
        var hasGroups = name == 0 ? SetGroups(0, []) == 0 : InitializeGroups(name, group) == 0;
        return hasGroups && SetEffectiveGroup(group) == 0 && SetEffectiveUser(user) == 0;
    }

    public static void RestoreRoot(uint group, uint[] supplementaryGroups)
    {
        ThrowIfFailed(SetEffectiveUser(0));
        ThrowIfFailed(SetEffectiveGroup(group));
        if (!GetSupplementaryGroups().SequenceEqual(supplementaryGroups))
        {
            ThrowIfFailed(SetGroups((nuint)supplementaryGroups.Length, supplementaryGroups));
        }
    }

    /// <summary>Sets the real, effective and saved IDs, which cannot be undone.</summary>
    public static void SetAllIds(uint user, uint group)
    {
        ThrowIfFailed(SetAllGroupIds(group, group, group));
        ThrowIfFailed(SetAllUserIds(user, user, user));
    }

    /// <summary>Returns a pointer to <c>pw_name</c>, which is the first field of <c>struct passwd</c>, or 0 for an unknown ID.</summary>
    private static nint GetName(uint user) => GetPasswordEntry(user) is var entry and not 0 ? Marshal.ReadIntPtr(entry) : 0;

    private static void ThrowIfFailed(int result)
    {
        if (result != 0)
        {
            throw new Win32Exception(Marshal.GetLastPInvokeError());
        }
    }

    // All parameters are blittable, so no marshalling code is needed.
#pragma warning disable SYSLIB1054
    [DllImport("libc", EntryPoint = "getegid")]
    public static extern uint GetEffectiveGroup();

    [DllImport("libc", EntryPoint = "getpwuid")]
    private static extern nint GetPasswordEntry(uint user);

    [DllImport("libc", EntryPoint = "getgroups")]
    private static extern int GetGroups(int count, [Out] uint[] groups);

    [DllImport("libc", EntryPoint = "setgroups", SetLastError = true)]
    private static extern int SetGroups(nuint count, uint[] groups);

    [DllImport("libc", EntryPoint = "initgroups")]
    private static extern int InitializeGroups(nint name, uint group);

    [DllImport("libc", EntryPoint = "seteuid", SetLastError = true)]
    private static extern int SetEffectiveUser(uint user);

    [DllImport("libc", EntryPoint = "setegid", SetLastError = true)]
    private static extern int SetEffectiveGroup(uint group);

    [DllImport("libc", EntryPoint = "setresuid", SetLastError = true)]
    private static extern int SetAllUserIds(uint real, uint effective, uint saved);

    [DllImport("libc", EntryPoint = "setresgid", SetLastError = true)]
    private static extern int SetAllGroupIds(uint real, uint effective, uint saved);

    [DllImport("libc", EntryPoint = "setfsuid")]
    private static extern uint SetFileSystemUser(uint user);

    [DllImport("libc", EntryPoint = "setfsgid")]
    private static extern uint SetFileSystemGroup(uint group);
#pragma warning restore SYSLIB1054
}
