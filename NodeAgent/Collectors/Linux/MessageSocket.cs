using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>A Unix datagram socket that accepts messages from all local users, one message per datagram.</summary>
internal sealed partial class MessageSocket : IDisposable
{
    private const UnixFileMode WorldReadWrite = FileModes.GroupFile | UnixFileMode.GroupWrite | UnixFileMode.OtherRead
        | UnixFileMode.OtherWrite;

    // Values from <sys/socket.h> for x86 and Arm.
    private const int SolSocket = 1;
    private const int SoPassCred = 16;
    private const int ScmCredentials = 2;

    private readonly string _path;
    private readonly Socket _socket;

    /// <exception cref="IOException">The socket is in use by another agent.</exception>
    /// <exception cref="SocketException">The directory is not writable or the path is too long.</exception>
    public MessageSocket(string path, int maxBytes, Action<ReadOnlyMemory<byte>, uint?> onMessage)
    {
        _path = path;
        if (TrySend(path, []))
        {
            throw new IOException("the socket is in use by another agent on this host");
        }

        File.Delete(path); // Remove a stale socket file.
        _socket = CreateSocket();
        try
        {
            _socket.SetRawSocketOption(SolSocket, SoPassCred, BitConverter.GetBytes(1));
            _socket.Bind(new UnixDomainSocketEndPoint(path));
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(path, WorldReadWrite);
            }
        }
        catch
        {
            _socket.Dispose();
            throw;
        }

        _ = ReceiveAsync(new byte[maxBytes + 1], onMessage);
    }

    public static bool TrySend(string path, byte[] message)
    {
        using var socket = CreateSocket();
        socket.SendTimeout = 1000;
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));

            // An empty message only checks for a listener.
            if (message.Length > 0)
            {
                socket.Send(message);
            }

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

    private static Socket CreateSocket() => new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);

    [LibraryImport("libc")]
    private static unsafe partial nint recvmsg(SafeHandle socket, MessageHeader* header, int flags);

    private async Task ReceiveAsync(byte[] buffer, Action<ReadOnlyMemory<byte>, uint?> onMessage)
    {
        while (true)
        {
            try
            {
                // The Socket API does not expose the sender's credentials. Wait for a message by peeking, and then read it with recvmsg.
                await _socket.ReceiveAsync(buffer.AsMemory(0, 1), SocketFlags.Peek).ConfigureAwait(false);
                if (Receive(buffer, out var senderUid) is >= 0 and var length)
                {
                    onMessage(buffer.AsMemory(0, length), senderUid);
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return; // The socket was disposed.
            }
        }
    }

    /// <summary>
    /// Returns the message length, or -1 on error. The control buffer has room only for the credentials, so the kernel closes any file
    /// descriptors passed with the message. See unix(7).
    /// </summary>
    private unsafe int Receive(byte[] buffer, out uint? senderUid)
    {
        fixed (byte* data = buffer)
        {
            var ioVector = stackalloc nint[] { (nint)data, buffer.Length };
            var control = default(CredentialsMessage);
            var header = new MessageHeader
            {
                Vectors = (nint)ioVector,
                VectorCount = 1,
                Control = (nint)(&control),
                ControlLength = sizeof(CredentialsMessage),
            };
            var length = (int)recvmsg(_socket.SafeHandle, &header, 0);
            senderUid = control is { Level: SolSocket, Type: ScmCredentials } ? control.User : null;
            return length;
        }
    }

    /// <summary>Corresponds to the native <c>struct msghdr</c>.</summary>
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

    /// <summary>Corresponds to a native <c>struct cmsghdr</c> followed by a <c>struct ucred</c>.</summary>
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
