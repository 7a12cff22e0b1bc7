namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Decodes invalid UTF-8 bytes as windows-1252, because legacy pages often declare no encoding or the wrong one.</summary>
internal sealed class Windows1252DecoderFallback : DecoderFallback
{
    public static readonly Encoding Encoding = Encoding.GetEncoding(
        "utf-8", EncoderFallback.ReplacementFallback, new Windows1252DecoderFallback());

    public override int MaxCharCount => 4;

    public override DecoderFallbackBuffer CreateFallbackBuffer() => new Windows1252FallbackBuffer();

    private sealed class Windows1252FallbackBuffer : DecoderFallbackBuffer
    {
        private string _chars = "";
        private int _position;

        public override int Remaining => _chars.Length - _position;

        public override bool Fallback(byte[] bytesUnknown, int index)
        {
            _chars = CodePagesEncodingProvider.Instance.GetEncoding(1252)!.GetString(bytesUnknown);
            _position = 0;
            return true;
        }

        public override char GetNextChar() => _position < _chars.Length ? _chars[_position++] : '\0';

        public override bool MovePrevious() => _position > 0 && _position-- > 0;
    }
}
