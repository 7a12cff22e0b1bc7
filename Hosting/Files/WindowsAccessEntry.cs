namespace ClusterMonitor.Hosting.Files;

/// <summary>The position of a file system object in the path of a program.</summary>
internal enum ProgramPathPart
{
    /// <summary>The program or the directory that contains it.</summary>
    ProgramOrDirectory,
    Ancestor,
    VolumeRoot,
}

/// <summary>An entry in a Windows access control list that allows access.</summary>
/// <param name="Sid">The SID of the account, in string form.</param>
/// <param name="AccessMask">The allowed rights, as defined in winnt.h.</param>
/// <param name="IsInheritOnly">Whether the entry applies only to the children of a directory.</param>
internal readonly record struct WindowsAccessEntry(string Sid, int AccessMask, bool IsInheritOnly)
{
    // On a directory, these two rights allow creating files and subdirectories.
    private const int WriteData = 0x2;
    private const int AppendData = 0x4;

    private const int DeleteChild = 0x40;
    private const int Delete = 0x1_0000;
    private const int WriteDac = 0x4_0000;
    private const int WriteOwner = 0x8_0000;
    private const int GenericAll = 0x1000_0000;
    private const int GenericWrite = 0x4000_0000;

    /// <summary>
    /// Gets the name of the account if it is a built-in group of unprivileged users; otherwise, null. Other accounts are trusted because
    /// the agent cannot reliably determine whether they are administrators.
    /// </summary>
    public string? UnprivilegedGroupName => Sid switch
    {
        "S-1-1-0" => "Everyone",
        "S-1-5-2" => "NETWORK",
        "S-1-5-4" => "INTERACTIVE",
        "S-1-5-7" => "ANONYMOUS LOGON",
        "S-1-5-11" => "Authenticated Users",
        "S-1-5-32-545" => "Users",
        "S-1-5-32-546" => "Guests",
        _ when Sid.StartsWith("S-1-5-21-", StringComparison.Ordinal) && Sid.EndsWith("-513", StringComparison.Ordinal) => "Domain Users",
        _ => null,
    };

    /// <summary>Determines whether the entry allows unprivileged users to add, modify or replace a program.</summary>
    public bool AllowsTampering(ProgramPathPart part)
    {
        // By default, all users can create entries in C:\ and C:\ProgramData, which does not let them replace existing entries. A volume
        // root cannot be deleted or renamed.
        var unsafeRights = DeleteChild | WriteDac | WriteOwner | GenericAll | part switch
        {
            ProgramPathPart.ProgramOrDirectory => Delete | WriteData | AppendData | GenericWrite,
            ProgramPathPart.Ancestor => Delete,
            _ => 0,
        };
        return !IsInheritOnly && UnprivilegedGroupName is not null && (AccessMask & unsafeRights) != 0;
    }
}
