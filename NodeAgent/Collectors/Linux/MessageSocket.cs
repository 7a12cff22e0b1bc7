using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>A Unix socket to which all users of this machine may send messages, one in each datagram.</summary>
internal sealed partial class MessageSocket : IDisposable
{
    private const UnixFileMode Everybody = FileModes.GroupFile | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    // From <sys/socket.h>, for x86 and Arm.
    private const int SocketLevel = 1; // SOL_SOCKET
    private const int PassCredentials = 16; // SO_PASSCRED
    private const int Credentials = 2; // SCM_CREDENTIALS

    private readonly string _path;
    private readonly Socket _socket;

    /// <exception cref="IOException">Another agent has it.</exception>
    /// <exception cref="SocketException">The folder may not be written, or its path is too long.</exception>
    public MessageSocket(string path, int mostBytes, Action<ReadOnlyMemory<byte>, uint?> take)
    {
        _path = path;
        if (Send(path, []))
        {
            throw new IOException("another agent of this machine has it");
        }

        File.Delete(path); // of an agent that was killed
        _socket = New();
        try
        {
            _socket.SetRawSocketOption(SocketLevel, PassCredentials, BitConverter.GetBytes(1));
            _socket.Bind(new UnixDomainSocketEndPoint(path));
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(path, Everybody);
            }
        }
        catch
        {
            _socket.Dispose();
            throw;
        }

        _ = ReceiveAsync(new byte[mostBytes + 1], take);
    }

    public static bool Send(string path, byte[] message)
    {
        using var socket = New();
        socket.SendTimeout = 1000;
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            _ = message.Length > 0 ? socket.Send(message) : 0; // an empty one only asks whether somebody listens
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        _socket.Dispose();
        File.Delete(_path);
    }

    private static Socket New() => new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);

    [LibraryImport("libc")]
    private static unsafe partial nint recvmsg(SafeHandle socket, MessageHeader* header, int flags);

    private async Task ReceiveAsync(byte[] buffer, Action<ReadOnlyMemory<byte>, uint?> take)
    {
        while (true)
        {
            try
            {
                // Socket can't return the sender's credentials, so it only waits for a message.
                await _socket.ReceiveAsync(buffer.AsMemory(0, 1), SocketFlags.Peek).ConfigureAwait(false);
                if (Receive(buffer, out var user) is >= 0 and var length)
                {
                    take(buffer.AsMemory(0, length), user);
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return; // disposed
            }
        }
    }

    /// <summary>
    /// Returns the length, or -1. The control buffer has room for the credentials only, so the kernel closes any file descriptors that
    /// come with a message (unix(7)).
    /// </summary>
    private unsafe int Receive(byte[] buffer, out uint? user)
    {
        fixed (byte* data = buffer)
        {
            var vector = stackalloc nint[] { (nint)data, buffer.Length };
            var control = default(CredentialsMessage);
            var header = new MessageHeader
            {
                Vectors = (nint)vector,
                VectorCount = 1,
                Control = (nint)(&control),
                ControlLength = sizeof(CredentialsMessage),
            };
            var length = (int)recvmsg(_socket.SafeHandle, &header, 0);
            user = control is { Level: SocketLevel, Type: Credentials } ? control.User : null;
            return length;
        }
    }

    /// <summary>struct msghdr.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct MessageHeader
    {
        public nint Name;
        public int NameLength;
        public nint Vectors;
        public nint VectorCount;
        public nint Control;
        public nint ControlLength;
        public int Flags;
    }

    /// <summary>struct cmsghdr, followed by struct ucred.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct CredentialsMessage
    {
        public nint Length;
        public int Level;
        public int Type;
        public int Process;
        public uint User;
        public uint Group;
    }
}
